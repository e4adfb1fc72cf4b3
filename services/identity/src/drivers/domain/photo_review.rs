//! Photos of a driver's documents, vehicles and face: what replaces what, and when each is deleted.
//!
//! Invariants:
//! - A subject has at most one approved photo, and at most one other.
//! - Only approved photos of the face and of vehicles of a driver who is not suspended are kept
//!   without a time of deletion.
//! - Only an approval that names a version approves photos, and every new photo changes the version.

use hexcab_types::{OperatorId, Timestamp};
use uuid::Uuid;

use super::{
    document::DocumentKind,
    driver::{Application, Driver, Refusal},
    photo::{DeletedBy, PHOTOS_MAX, Photo, PhotoState, REJECTED_KEPT, Subject, WAITING_KEPT},
};

impl Driver {
    /// Adds a photo that waits for approval.
    ///
    /// # Errors
    /// If the driver has not submitted what it shows, or has too many photos.
    pub fn add_photo(&mut self, id: Uuid, subject: Subject, now: Timestamp) -> Result<(), Refusal> {
        let application = self.application.as_mut().ok_or(Refusal::NotApplied)?;
        application.check_subject(&subject)?;
        let photos = &mut application.photos;
        photos.retain(|known| known.is_approved() || known.subject != subject);
        if photos.len() >= PHOTOS_MAX {
            return Err(Refusal::TooManyPhotos);
        }
        photos.push(Photo {
            id,
            subject,
            state: PhotoState::Waiting,
            created_at: now,
            delete_at: Some(now + WAITING_KEPT),
        });
        Ok(())
    }

    /// # Errors
    /// If there is no such photo, or it is approved.
    pub fn reject_photo(&mut self, id: Uuid, reason: &str, now: Timestamp) -> Result<(), Refusal> {
        let photo = self
            .photos_mut()
            .find(|photo| photo.id == id)
            .ok_or(Refusal::PhotoUnknown)?;
        if photo.is_approved() {
            return Err(Refusal::PhotoApproved);
        }
        photo.state = PhotoState::Rejected {
            reason: reason.to_owned(),
        };
        photo.delete_by(now + REJECTED_KEPT);
        Ok(())
    }

    /// # Errors
    /// If the driver deletes an approved photo. The operator can be obliged to keep it.
    pub fn delete_photo(&mut self, id: Uuid, by: DeletedBy) -> Result<(), Refusal> {
        let Some(Application { photos, .. }) = &mut self.application else {
            return Ok(());
        };
        if by == DeletedBy::Driver && photos.iter().any(|it| it.id == id && it.is_approved()) {
            return Err(Refusal::PhotoApproved);
        }
        photos.retain(|photo| photo.id != id);
        Ok(())
    }

    /// Approves the driver like [`Driver::approve`], and with a `version` also their photos. Those
    /// of documents are deleted at `documents_until`.
    ///
    /// # Errors
    /// If the driver has not applied, or the version is another one.
    pub fn approve_with_photos(
        &mut self,
        by: OperatorId,
        version: Option<i32>,
        documents_until: Timestamp,
    ) -> Result<(), Refusal> {
        let renewed: Vec<DocumentKind> = self
            .application
            .iter()
            .flat_map(|application| &application.documents)
            .filter(|document| !document.approved)
            .map(|document| document.item.kind.clone())
            .collect();
        self.approve(Some(by), version)?;
        let photos = &mut self.application.as_mut().ok_or(Refusal::NotApplied)?.photos;
        let is_seen = |photo: &Photo| version.is_some() && photo.state == PhotoState::Waiting;
        let replaced: Vec<Subject> = photos
            .iter()
            .filter(|photo| is_seen(photo))
            .map(|photo| photo.subject.clone())
            .collect();
        // The photo of an earlier document would seem to prove the new one.
        let is_outdated = |subject: &Subject| {
            replaced.contains(subject) || subject.document().is_some_and(|it| renewed.contains(it))
        };
        photos.retain(|photo| !(photo.is_approved() && is_outdated(&photo.subject)));
        for photo in photos {
            if is_seen(photo) {
                photo.state = PhotoState::Approved;
                photo.delete_at = Some(documents_until);
            }
            if photo.is_approved() && photo.subject.document().is_none() {
                photo.delete_at = None;
            }
        }
        Ok(())
    }

    /// Suspends the driver like [`Driver::suspend`], and limits how long their photos are kept.
    /// Approved photos of documents keep the time that they have.
    ///
    /// # Errors
    /// If the driver has not applied.
    pub fn suspend_with_photos(
        &mut self,
        by: OperatorId,
        reason: String,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        self.suspend(by, reason)?;
        for photo in self.photos_mut() {
            if !(photo.is_approved() && photo.subject.document().is_some()) {
                photo.delete_by(now + REJECTED_KEPT);
            }
        }
        Ok(())
    }

    fn photos_mut(&mut self) -> impl Iterator<Item = &mut Photo> {
        self.application
            .iter_mut()
            .flat_map(|application| &mut application.photos)
    }
}

impl Application {
    fn check_subject(&self, subject: &Subject) -> Result<(), Refusal> {
        if let Some(kind) = subject.document()
            && self.documents.iter().all(|known| known.item.kind != *kind)
        {
            return Err(Refusal::PhotoOfUnknownDocument);
        }
        if let Some(plate) = subject.plate()
            && self.vehicles.iter().all(|known| known.item.plate != *plate)
        {
            return Err(Refusal::PhotoOfUnknownVehicle);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
