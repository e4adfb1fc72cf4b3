//! The transfers of commissions between fleets, which are posted when a trip ends.

use hexcab_ledger::{Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{Money, MoneyError, Timestamp, TripId};

use super::domain::{Commission, account};

/// The commissions of a trip with this [price](crate::intents::domain::Charge::price). A transfer
/// has the id of its hand-over, and refers to the trip and not to its intent, because the rider
/// does not pay it.
///
/// # Errors
/// Fails if an amount exceeds the range of 64-bit integers.
pub fn commissions(
    trip: TripId,
    price: Money,
    owed: &[Commission],
    at: Timestamp,
) -> Result<Vec<Transfer>, MoneyError> {
    let mut transfers = Vec::with_capacity(owed.len());
    for commission in owed {
        let amount = price.times(commission.rate)?;
        let debit = account(commission.debtor.as_ref());
        let credit = account(commission.creditor.as_ref());
        if amount.minor > 0 && debit != credit {
            transfers.push(Transfer {
                id: TransferId::from(commission.handover.uuid()),
                action: Action::Post(Movement {
                    debit,
                    credit,
                    amount,
                }),
                code: TransferPurpose::Commission,
                reference: trip.uuid(),
                at,
            });
        }
    }
    Ok(transfers)
}

#[cfg(test)]
mod tests {
    use hexcab_types::{
        BasisPoints, Currency,
        id::{FleetId, HandoverId},
    };
    use uuid::Uuid;

    use super::*;

    #[test]
    fn each_fleet_that_took_a_trip_over_owes_a_part_of_the_charge() {
        let fleet = |id: &str| Some(FleetId::new(id).unwrap());
        let commission = |n, debtor, creditor, rate| Commission {
            handover: HandoverId::from(Uuid::from_u128(n)),
            debtor,
            creditor,
            rate: BasisPoints(rate),
        };
        let trip = TripId::from(Uuid::from_u128(9));
        let usd = |minor| Money::new(minor, Currency::Usd);
        let owed = [
            commission(1, fleet("acme"), None, 1_000),
            commission(2, fleet("blue_cabs"), fleet("acme"), 500),
            commission(3, None, fleet("blue_cabs"), 0),
        ];
        let posted = commissions(trip, usd(1_850), &owed, Timestamp::UNIX_EPOCH).unwrap();
        let moved = posted.iter().map(|transfer| match transfer.action {
            Action::Post(Movement {
                debit,
                credit,
                amount,
            }) => (debit.to_string(), credit.to_string(), amount.minor),
            Action::Pend(_) | Action::PostPending { .. } | Action::VoidPending { .. } => {
                panic!("{transfer:?}")
            }
        });
        let expected = [
            ("fleets/acme", "platform:commissions", 185),
            ("fleets/blue_cabs", "fleets/acme", 92),
        ]
        .map(|(from, to, minor)| (from.to_owned(), to.to_owned(), minor));
        assert_eq!(moved.collect::<Vec<_>>(), expected);
        let free = commissions(trip, usd(0), &owed, Timestamp::UNIX_EPOCH);
        assert_eq!(
            free,
            Ok(vec![]),
            "a trip without a charge has no commission"
        );
    }
}
