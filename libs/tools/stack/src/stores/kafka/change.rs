//! Lets a city change its broker, or start without Kafka's data, and lose no event.
//!
//! Invariant: Kafka's data exists only while Kafka has carried all of the city's events. So the
//! embedded broker deletes it, and a Kafka without data is always new to the city.

use anyhow::Context as _;
use hexcab_chassis::Clock;

use super::{NAME, local};
use crate::{Stores, folder::Folder, stores::outboxes, terminal};

/// Sets the outboxes back if the broker is not that of the last start. No service may be running.
pub(crate) async fn prepare(stores: Stores, folder: &Folder, postgres: &str) -> anyhow::Result<()> {
    let data = local::data_folder(&folder.path().join(NAME));
    let had_kafka = data.exists();
    let has_kafka = stores != Stores::Embedded;
    if had_kafka == has_kafka {
        return Ok(());
    }
    let sent = outboxes::republish_after_loss(postgres, Clock::system().now()).await?;
    if sent.iter().any(|again| again.count > 0) {
        terminal::step(format_args!(
            "the broker is new; publishing events again: {}",
            outboxes::summary(&sent)
        ));
    }
    if had_kafka {
        local::delete_data(&folder.path().join(NAME))
            .with_context(|| format!("cannot delete {}", data.display()))?;
    }
    Ok(())
}
