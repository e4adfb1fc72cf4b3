//! Decides when a bank file reports a movement that is already stored, and which transfer a
//! reversal takes back.
//!
//! Within one kind of file, a movement has one key. Across kinds it can have several: a CSV export
//! has no reference, and a notification can have another one than the statement. So a movement is
//! also recognised by its day, amount and text, but at most once for each kind of file. Two equal
//! payments in one file thus stay two.

use std::collections::HashSet;

use chrono::NaiveDate;
use hexcab_invoice::camt::{Entry, WITH_PAYER_IDS, mentions};
use hexcab_types::id::BankEntryId;

/// Two texts are alike if this share of one is in the other. Exports cut texts and add their own.
const ALIKE_PERCENT: usize = 60;

/// Shorter words of a name, such as LLC, tell nothing about the payer.
const NAME_MIN: usize = 4;
/// A shorter number may be a year.
const REFERENCE_MIN: usize = 5;
/// How banks describe the total of a batch.
const BATCH_WORDS: [&str; 6] = [
    "BATCH",
    "BULK",
    "SAMMLER",
    "SAMMELGUT",
    "SAMMELBUCH",
    "VERZAMEL",
];

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Texts {
    pub payer: String,
    pub remittance: String,
}

/// A stored movement with the amount and direction of a reported one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredMovement {
    pub id: BankEntryId,
    pub booked_on: NaiveDate,
    pub account: String,
    pub texts: Texts,
    /// The keys under which it was reported.
    pub keys: Vec<String>,
    /// The kinds of files that have reported it. A row of a release before these were stored has
    /// none, and came from camt.
    pub sources: Vec<String>,
}

/// A transfer that a reversal could take back, or the other way round.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Counterpart {
    pub id: BankEntryId,
    pub texts: Texts,
    /// Whether the reversal names an invoice that the transfer pays.
    pub shares_invoice: bool,
}

/// The stored movement that an entry reports again. `file_keys` has the keys of its whole file,
/// because a movement with one of these belongs to that other entry.
pub fn reported_again(
    entry: &Entry,
    source: &str,
    file_keys: &HashSet<&str>,
    stored: &[StoredMovement],
) -> Option<BankEntryId> {
    let unreported = || {
        stored
            .iter()
            .filter(|it| it.sources.iter().all(|own| own != source))
    };
    let texts = Texts {
        payer: entry.counterparty.clone(),
        remittance: entry.remittance.clone(),
    };
    let by_key = unreported().find(|it| it.keys.contains(&entry.key));
    let by_text = || {
        unreported()
            .filter(|it| it.booked_on == entry.booked_on)
            .filter(|it| {
                it.account == entry.account || it.account.is_empty() || entry.account.is_empty()
            })
            .filter(|it| may_have_another_key(source, &texts, it))
            .filter(|it| !it.keys.iter().any(|key| file_keys.contains(key.as_str())))
            .filter_map(|it| Some((it, fit(&texts, source, it)?)))
            .max_by_key(|(_, fit)| *fit)
            .map(|(it, _)| it)
    };
    by_key.or_else(by_text).map(|it| it.id)
}

/// Two reports that make their keys in the same way are of one movement only if the keys are equal.
fn may_have_another_key(source: &str, texts: &Texts, stored: &StoredMovement) -> bool {
    if !source.ends_with(WITH_PAYER_IDS) {
        return !stored.sources.is_empty() || !source.starts_with("camt");
    }
    stored.texts == *texts
        || stored
            .sources
            .iter()
            .any(|it| !it.ends_with(WITH_PAYER_IDS))
}

/// How well the texts of a report fit a stored movement. `None` if it is another one.
fn fit(texts: &Texts, source: &str, stored: &StoredMovement) -> Option<usize> {
    if texts.may_be_batch() && stored.texts.may_be_batch() {
        return Some(100 + likeness(texts, &stored.texts).unwrap_or_default());
    }
    if let Some(likeness) = likeness(texts, &stored.texts) {
        let is_same = likeness >= ALIKE_PERCENT && !texts.is_another_than(&stored.texts);
        return is_same.then_some(likeness);
    }
    // An export can describe a batch in any words, and shares no reference with other files.
    let is_csv = |source: &str| source.starts_with("csv");
    let has_exported_text = if texts.is_empty() {
        stored.sources.iter().any(|it| is_csv(it))
    } else {
        is_csv(source)
    };
    has_exported_text.then_some(0)
}

impl Texts {
    fn is_empty(&self) -> bool {
        self.payer.is_empty() && self.remittance.is_empty()
    }

    fn repeats(&self, other: &Self) -> bool {
        let repeated = squeezed(&other.remittance);
        !repeated.is_empty() && squeezed(&self.remittance).contains(&repeated)
    }

    /// Whether each has a reference that the other lacks, such as another end-to-end id.
    fn contradicts(&self, other: &Self) -> bool {
        self.has_reference_beyond(other) && other.has_reference_beyond(self)
    }

    /// Whether two alike texts are of different payments. An export cuts references and adds its own, so
    /// only two of the same form contradict each other. Banks spell a name in several ways.
    fn is_another_than(&self, other: &Self) -> bool {
        let (shared, own) = self.references(other);
        let (_, theirs) = other.references(self);
        let has_other_reference = own
            .iter()
            .any(|own| theirs.iter().any(|their| form(own) == form(their)));
        let names = |a: &Self, b: &Self| {
            let whole = squeezed(&format!("{}{}", b.payer, b.remittance));
            a.payer
                .split_whitespace()
                .map(squeezed)
                .all(|word| word.len() < NAME_MIN)
                || a.payer
                    .split_whitespace()
                    .map(squeezed)
                    .any(|word| word.len() >= NAME_MIN && whole.contains(&word))
        };
        let has_other_payer = !names(self, other) && !names(other, self);
        has_other_reference || has_other_payer && shared.iter().all(|it| it.len() < REFERENCE_MIN)
    }

    /// The words with a digit that the other text has too, and those that it lacks.
    fn references(&self, other: &Self) -> (Vec<String>, Vec<String>) {
        let whole = squeezed(&other.remittance);
        let words = self.remittance.split_whitespace().map(squeezed);
        words
            .filter(|word| word.contains(|it: char| it.is_ascii_digit()))
            .partition(|word| whole.contains(word))
    }

    fn has_reference_beyond(&self, other: &Self) -> bool {
        self.remittance.split_whitespace().any(|word| {
            word.contains(|it: char| it.is_ascii_digit()) && !mentions(&other.remittance, word)
        })
    }

    fn may_be_batch(&self) -> bool {
        let text = squeezed(&self.remittance);
        self.is_empty() || BATCH_WORDS.iter().any(|word| text.contains(word))
    }
}

/// The other half of a reversed transfer, of those with the same amount: the only one that shares
/// an invoice or the whole text, and has no other reference. Otherwise an operator decides.
pub fn counterpart(texts: &Texts, candidates: &[Counterpart]) -> Option<BankEntryId> {
    let mut fitting = candidates
        .iter()
        .filter(|it| it.shares_invoice || it.texts.repeats(texts) || texts.repeats(&it.texts))
        .filter(|it| !it.texts.contradicts(texts));
    let first = fitting.next()?;
    fitting.next().is_none().then_some(first.id)
}

/// The share of one text's letters that are in words of the other, in percent. `None` if one of
/// them is empty.
fn likeness(a: &Texts, b: &Texts) -> Option<usize> {
    Some(share(a, b)?.max(share(b, a)?))
}

fn share(part: &Texts, whole: &Texts) -> Option<usize> {
    let whole = squeezed(&format!("{}{}", whole.payer, whole.remittance));
    // The name alone would make all payments of a customer alike.
    let text = if part.remittance.is_empty() {
        &part.payer
    } else {
        &part.remittance
    };
    let words: Vec<String> = text.split_whitespace().map(squeezed).collect();
    let (found, missing): (Vec<_>, Vec<_>) = words.iter().partition(|word| whole.contains(*word));
    let length = |words: &[&String]| words.iter().map(|word| word.len()).sum::<usize>();
    (length(&found) * 100).checked_div(length(&found) + length(&missing))
}

/// The letters of a reference.
fn form(reference: &str) -> String {
    reference.replace(|it: char| it.is_ascii_digit(), "")
}

/// Banks break lines inside of words, and drop punctuation.
fn squeezed(text: &str) -> String {
    text.chars()
        .filter(char::is_ascii_alphanumeric)
        .map(|it| it.to_ascii_uppercase())
        .collect()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn texts(payer: &str, remittance: &str) -> Texts {
        Texts {
            payer: payer.to_owned(),
            remittance: remittance.to_owned(),
        }
    }

    #[test]
    fn an_export_that_cuts_and_extends_a_text_is_alike_and_another_invoice_is_not() {
        let camt = texts("Linden Hotel", "Invoice SF-INV-2026-000001");
        let is_alike = |other| likeness(&camt, &other).unwrap() >= ALIKE_PERCENT;
        assert!(is_alike(texts(
            "",
            "ACH CREDIT LINDEN HOT SF INV 2026 0000 01"
        )));
        assert!(!is_alike(texts(
            "Linden Hotel",
            "Invoice SF-INV-2026-000002"
        )));
        assert_eq!(likeness(&camt, &Texts::default()), None);
    }

    #[test]
    fn the_same_words_with_another_invoice_or_from_another_payer_are_another_payment() {
        let hotel = texts(
            "Linden Hotel",
            "Taxi rides in February, invoice INV-2027-000041",
        );
        assert!(hotel.is_another_than(&texts(
            "",
            "Taxi rides in February, invoice INV-2027-000057"
        )));
        assert!(
            texts("Bay School", "Taxi rides in February 2027")
                .is_another_than(&texts("Linden Hotel", "Taxi rides in February 2027"))
        );
        assert!(!hotel.is_another_than(&texts(
            "LINDEN HOT",
            "EREF+9917 Taxi rides in February, invoice INV-2027-0"
        )));
        assert!(!hotel.is_another_than(&texts("LH Group", "Taxi rides INV-2027-000041")));
    }

    #[test]
    fn a_reversal_that_fits_the_transfers_of_two_payers_takes_back_neither() {
        let transfer = |id, payer, shares_invoice| Counterpart {
            id: Uuid::from_u128(id).into(),
            texts: texts(payer, "Rides in May"),
            shares_invoice,
        };
        let reversal = texts("", "Returned: Rides in May");
        let hotel = transfer(1, "Hotel", false);
        assert_eq!(
            counterpart(&reversal, std::slice::from_ref(&hotel)),
            Some(hotel.id)
        );
        assert_eq!(
            counterpart(&reversal, &[hotel.clone(), transfer(2, "Clinic", false)]),
            None
        );
        // One of two equal payments has paid the invoice, and the bank may take back the other.
        assert_eq!(
            counterpart(&reversal, &[hotel, transfer(2, "Hotel", true)]),
            None
        );
    }

    #[test]
    fn a_reversal_with_another_end_to_end_id_is_not_of_this_transfer() {
        let texts = |remittance: &str| Texts {
            payer: String::new(),
            remittance: remittance.to_owned(),
        };
        let transfer = [Counterpart {
            id: uuid::Uuid::nil().into(),
            texts: texts("SF-INV-2026-000001 G1"),
            shares_invoice: true,
        }];
        for (reversal, fits) in [
            ("SF-INV-2026-000001 G1 returned AC04", true),
            ("Return of SF-INV-2026-000001", true),
            ("SF-INV-2026-000001 G2", false),
            ("SF-INV-2026-000001 G12", false),
        ] {
            assert_eq!(
                counterpart(&texts(reversal), &transfer).is_some(),
                fits,
                "{reversal}"
            );
        }
    }
}
