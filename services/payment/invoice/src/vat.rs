//! Calculates the VAT of a document.
//!
//! The gross amounts are given, because they are the prices that were quoted. EN 16931 calculates
//! VAT on the total of each rate, and demands that the net amounts of the lines add up to its base.
//! So the VAT is taken out of the gross total, and the rest is spread over the lines.
//!
//! Invariants:
//! - The net amount of a line is less than one minor unit from its exact value.
//! - The VAT of a rate is less than one minor unit from its net amount times the rate.

use std::{cmp::Reverse, collections::BTreeSet};

use hexcab_types::{BasisPoints, Currency, Money, MoneyError};

use crate::{Item, Line, RateTotal};

/// Gives each item its net amount. The amounts must not be negative, and their sum must fit.
pub fn lines(items: Vec<Item>, currency: Currency) -> Result<Vec<Line>, MoneyError> {
    let mut lines: Vec<Line> = items
        .into_iter()
        .map(|item| Line { item, net_minor: 0 })
        .collect();
    for rate in rates(&lines) {
        let with_rate = lines.iter_mut().filter(|line| line.item.tax_rate == rate);
        spread_net(with_rate.collect(), rate, currency)?;
    }
    Ok(lines)
}

/// Rounds every line down, and gives the missing units to those with the largest remainders.
fn spread_net(
    mut lines: Vec<&mut Line>,
    rate: BasisPoints,
    currency: Currency,
) -> Result<(), MoneyError> {
    let one = i64::from(BasisPoints::ONE.0);
    let divisor = one + i64::from(rate.0);
    let gross = Money::new(
        lines.iter().map(|line| line.item.gross_minor).sum(),
        currency,
    );
    let mut missing_minor = gross.minus(gross.per(i64::from(rate.0), divisor)?)?.minor;
    let scaled = |line: &Line| i128::from(line.item.gross_minor) * i128::from(one);
    for line in &mut lines {
        line.net_minor =
            i64::try_from(scaled(line) / i128::from(divisor)).map_err(|_| MoneyError::Overflow)?;
        missing_minor -= line.net_minor;
    }
    lines.sort_by_key(|line| Reverse(scaled(line) % i128::from(divisor)));
    for (line, _) in lines.into_iter().zip(0..missing_minor) {
        line.net_minor += 1;
    }
    Ok(())
}

pub fn rate_totals(lines: &[Line]) -> Vec<RateTotal> {
    rates(lines)
        .into_iter()
        .rev()
        .map(|rate| {
            let with_rate = || lines.iter().filter(|line| line.item.tax_rate == rate);
            let net_minor: i64 = with_rate().map(|line| line.net_minor).sum();
            let gross_minor: i64 = with_rate().map(|line| line.item.gross_minor).sum();
            RateTotal {
                rate,
                net_minor,
                tax_minor: gross_minor - net_minor,
                gross_minor,
            }
        })
        .collect()
}

fn rates(lines: &[Line]) -> BTreeSet<BasisPoints> {
    lines.iter().map(|line| line.item.tax_rate).collect()
}
