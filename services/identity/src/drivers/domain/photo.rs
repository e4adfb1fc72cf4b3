//! Photos of a driver's documents, vehicles and face.

use chrono::TimeDelta;
use hexcab_types::Timestamp;
use uuid::Uuid;

use super::{document::DocumentKind, vehicle::Plate};

/// Maximum number of photos of one driver. An approved one and its successor count as two.
pub const PHOTOS_MAX: usize = 40;
/// How long a photo waits for an operator.
pub(super) const WAITING_KEPT: TimeDelta = TimeDelta::days(90);
/// How long photos are kept after a rejection or a suspension, so that the driver can object.
pub(super) const REJECTED_KEPT: TimeDelta = TimeDelta::days(30);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Photo {
    pub id: Uuid,
    pub subject: Subject,
    pub state: PhotoState,
    pub created_at: Timestamp,
    /// None while it is kept until it is replaced.
    pub delete_at: Option<Timestamp>,
}

/// What a photo shows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    Face,
    DocumentFront(DocumentKind),
    DocumentBack(DocumentKind),
    Vehicle(Plate),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PhotoState {
    Waiting,
    Approved,
    Rejected {
        /// Why. The driver sees it.
        reason: String,
    },
}

/// Who deletes a photo.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeletedBy {
    Driver,
    Operator,
}

impl Subject {
    /// The text of the subject in the database and in protos.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Face => "FACE",
            Self::DocumentFront(_) => "DOCUMENT_FRONT",
            Self::DocumentBack(_) => "DOCUMENT_BACK",
            Self::Vehicle(_) => "VEHICLE",
        }
    }

    /// The subject with this text. None if it needs another one of `document` and `plate`.
    pub fn parse(text: &str, document: Option<DocumentKind>, plate: Option<Plate>) -> Option<Self> {
        match (text, document, plate) {
            ("FACE", None, None) => Some(Self::Face),
            ("DOCUMENT_FRONT", Some(kind), None) => Some(Self::DocumentFront(kind)),
            ("DOCUMENT_BACK", Some(kind), None) => Some(Self::DocumentBack(kind)),
            ("VEHICLE", None, Some(plate)) => Some(Self::Vehicle(plate)),
            _ => None,
        }
    }

    pub const fn document(&self) -> Option<&DocumentKind> {
        match self {
            Self::DocumentFront(kind) | Self::DocumentBack(kind) => Some(kind),
            Self::Face | Self::Vehicle(_) => None,
        }
    }

    pub const fn plate(&self) -> Option<&Plate> {
        match self {
            Self::Vehicle(plate) => Some(plate),
            Self::Face | Self::DocumentFront(_) | Self::DocumentBack(_) => None,
        }
    }
}

impl PhotoState {
    /// The text of the state in the database and in protos.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Waiting => "WAITING",
            Self::Approved => "APPROVED",
            Self::Rejected { .. } => "REJECTED",
        }
    }

    pub fn parse(text: &str, reason: Option<String>) -> Option<Self> {
        match (text, reason) {
            ("WAITING", None) => Some(Self::Waiting),
            ("APPROVED", None) => Some(Self::Approved),
            ("REJECTED", Some(reason)) => Some(Self::Rejected { reason }),
            _ => None,
        }
    }

    pub fn rejection_reason(&self) -> Option<&str> {
        match self {
            Self::Rejected { reason } => Some(reason),
            Self::Waiting | Self::Approved => None,
        }
    }
}

impl Photo {
    pub(super) fn is_approved(&self) -> bool {
        self.state == PhotoState::Approved
    }

    pub(super) fn delete_by(&mut self, latest: Timestamp) {
        self.delete_at = Some(self.delete_at.map_or(latest, |known| known.min(latest)));
    }
}
