//! Reads one of several changes. It gets the key that it would have alone, so a retry can use
//! either RPC.

use std::mem;

use hexcab_chassis::token::Verifier;
use hexcab_proto::{
    convert::{FieldError, name, optional_name, request_key},
    trip::v1::{self as proto, booking_change::Change},
};
use tonic::Status;

use crate::{
    domain::{Command, NewTime},
    store::{BookingAction, BookingChange},
    wire::evidence::submission,
};

pub(crate) fn booking_change(
    sent: proto::BookingChange,
    quotes: &Verifier,
) -> Result<BookingChange, Status> {
    Ok(match sent.change {
        None => return Err(FieldError::new("changes", "has an empty entry").into()),
        Some(Change::Cancel(mut request)) => {
            let evidence = request.evidence.take();
            let command = Command::Cancel(super::canceller(&request)?);
            BookingChange {
                key: request_key("CancelTrip", &request.request_id, &request)?,
                trip: super::trip(&request.name)?,
                action: BookingAction::End(Box::new(submission(command, evidence, None)?)),
            }
        }
        Some(Change::ForceEnd(request)) => BookingChange {
            key: request_key("ForceEndTrip", &request.request_id, &request)?,
            trip: super::trip(&request.name)?,
            action: BookingAction::End(Box::new(
                Command::ForceEnd {
                    operator: name(&request.operator, "operator")?,
                    note: super::note(&request.note)?,
                }
                .into(),
            )),
        },
        Some(Change::Move(mut request)) => {
            let checked_quote =
                optional_name(&mem::take(&mut request.checked_quote), "checked_quote")?;
            let to = Box::new(NewTime {
                quote: super::quote(&request.quote_token, quotes)?,
                operator: optional_name(&request.operator, "operator")?,
            });
            BookingChange {
                key: request_key("MoveTrip", &request.request_id, &request)?,
                trip: super::trip(&request.name)?,
                action: BookingAction::Move { to, checked_quote },
            }
        }
    })
}
