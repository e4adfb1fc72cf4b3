//! The paths that released versions have for what is now in the folder of a capability. Nothing in
//! this crate uses them.

pub use crate::{
    endpoints::{
        access, code_inbox, control, metrics, receiver, sign_in, spans, test_drivers, text_inbox,
    },
    faults::{links, node},
    fleet::{options_file, public_url, systemd},
    folder::keys,
    machine::ports,
    stores::{broker, cassandra, database, kafka, outboxes},
};
