//! The ids of new riders.
//!
//! A partner fleet can ask for a price for any phone number, and reads the rider's id in the quote.
//! So an id shows neither whether its account exists, nor when it was created.

use std::ops::RangeInclusive;

use hexcab_phone::Phone;
use hexcab_types::{RiderId, Timestamp};
use uuid::{Builder, Uuid};

use crate::domain::hash_key::{HashKey, Purpose};

/// A UUID of version 8, which contains no time.
pub fn from_random(bytes: [u8; 16]) -> RiderId {
    Builder::from_custom_bytes(bytes).into_uuid().into()
}

/// The id for a phone number that has no account. It is always the same, like that of an account.
///
/// `generation` counts the ids of this number that are used up. If the installation has riders with
/// ids of version 7, `id_times` says when they were created, and half of the numbers get one.
pub fn for_phone(
    key: &HashKey,
    phone: &Phone,
    generation: u64,
    id_times: Option<&RangeInclusive<Timestamp>>,
) -> RiderId {
    let generation = Uuid::from_u64_pair(0, generation);
    let hash = key.hash(Purpose::NewRider, generation, phone.as_str().as_bytes());
    let Some(times) = id_times.filter(|_| hash[31].is_multiple_of(2)) else {
        return from_random(bytes_at(&hash, 0));
    };
    let first_ms = times.start().timestamp_millis().unsigned_abs();
    let last_ms = times.end().timestamp_millis().unsigned_abs();
    let offset_ms = u64::from_be_bytes(bytes_at(&hash, 16)) % (last_ms.abs_diff(first_ms) + 1);
    Builder::from_unix_timestamp_millis(first_ms + offset_ms, &bytes_at(&hash, 0))
        .into_uuid()
        .into()
}

fn bytes_at<const N: usize>(hash: &[u8; 32], start: usize) -> [u8; N] {
    std::array::from_fn(|index| hash[start + index])
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn key(secret: &str) -> HashKey {
        HashKey::new(&secret.repeat(32)).unwrap()
    }

    fn phone(number: u32) -> Phone {
        format!("+1415555{number:04}").parse().unwrap()
    }

    #[test]
    fn the_id_depends_on_the_secret_the_number_and_the_generation() {
        let ids = [("a", 1, 0), ("b", 1, 0), ("a", 2, 0), ("a", 1, 1)].map(
            |(secret, number, generation)| {
                for_phone(&key(secret), &phone(number), generation, None)
            },
        );
        assert_eq!(BTreeSet::from(ids).len(), ids.len());
        assert_eq!(for_phone(&key("a"), &phone(1), 0, None), ids[0]);
    }

    #[test]
    fn ids_have_the_forms_of_the_existing_riders() {
        let at = |seconds| Timestamp::from_timestamp(seconds, 0).unwrap();
        let times = at(1_800_000_000)..=at(1_800_086_400);
        let mut versions = BTreeSet::new();
        for number in 100..200 {
            let fresh = for_phone(&key("a"), &phone(number), 0, None);
            assert_eq!(fresh.uuid().get_version_num(), 8);
            let id = for_phone(&key("a"), &phone(number), 0, Some(&times)).uuid();
            versions.insert(id.get_version_num());
            if let Some(time) = id.get_timestamp() {
                assert!(times.contains(&at(time.to_unix().0.cast_signed())), "{id}");
            }
        }
        assert_eq!(versions, BTreeSet::from([7, 8]));
    }
}
