//! Reads intents. It takes no locks.

use hexcab_types::{Page, PageToken, RiderId, TripId};

use super::corrections;
use super::{
    IntentStore,
    charges_and_refunds::{self, IntentDetails},
    intents,
};
use crate::intents::domain::correction::Correction;
use crate::{database::StoreError, intents::domain::Intent};

/// The payment of a trip with its charges, refunds and disputes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IntentWithDetails {
    pub intent: Intent,
    /// The additional charges, refunds and disputes of the intent.
    pub details: IntentDetails,
}

/// Without one snapshot, a refund could be shown as done beside the sums from before it.
const SNAPSHOT: &str = "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY";

impl IntentStore {
    /// Returns the intent of a trip with its charges, refunds and disputes, and its corrections.
    pub async fn intent_with_details(
        &self,
        trip: TripId,
    ) -> Result<Option<(IntentWithDetails, Vec<Correction>)>, StoreError> {
        let conn = &mut *self.db.pg.pool().begin_with(SNAPSHOT).await?;
        let Some(intent) = intents::by_trip(conn, trip).await? else {
            return Ok(None);
        };
        let details = charges_and_refunds::fetch(conn, &intent).await?;
        let corrections = match intent.ending {
            Some(_) => corrections::fetch(conn, intent.id).await?,
            None => Vec::new(),
        };
        Ok(Some((IntentWithDetails { intent, details }, corrections)))
    }

    /// Lists a page of intents, newest first, and returns the token of the next page. An empty
    /// `states` selects all states.
    pub async fn list(
        &self,
        states: &[&str],
        page: Page,
    ) -> Result<(Vec<Intent>, Option<PageToken>), StoreError> {
        intents::list(&mut *self.db.pg.pool().acquire().await?, None, states, page).await
    }

    /// Lists a page of a rider's intents in the same way, with their charges, refunds and disputes.
    pub async fn list_of_rider(
        &self,
        rider: RiderId,
        states: &[&str],
        page: Page,
    ) -> Result<(Vec<IntentWithDetails>, Option<PageToken>), StoreError> {
        let conn = &mut *self.db.pg.pool().begin_with(SNAPSHOT).await?;
        let (intents, next) = intents::list(conn, Some(rider), states, page).await?;
        let mut details = charges_and_refunds::fetch_all(conn, &intents).await?;
        let with_details = |intent: Intent| IntentWithDetails {
            details: details.remove(&intent.id.uuid()).unwrap_or_default(),
            intent,
        };
        Ok((intents.into_iter().map(with_details).collect(), next))
    }
}
