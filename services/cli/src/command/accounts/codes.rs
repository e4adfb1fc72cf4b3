//! `hexcab codes`: prints the sign-in codes that are valid, for a fleet that has no provider of text
//! messages yet.

use std::process::ExitCode;

use anyhow::ensure;
use hexcab_chassis::Clock;
use hexcab_stack::{
    code_inbox::{self, SentCode},
    fleet,
    folder::CityFile,
    options_file::OptionsFile,
    terminal,
};
use hexcab_types::Timestamp;

use crate::cli::RunningCity;

/// Prints the codes, the newest first.
///
/// # Errors
/// Fails when no city is running, or when a provider sends its codes.
pub async fn run(city: RunningCity) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(city.dir.as_deref())?;
    let options = OptionsFile::from_arguments(&city.city, &city.options);
    ensure!(
        !fleet::has_sms_provider(&options.settings),
        "this city sends its codes by SMS (identity.sender), so only the phones have them"
    );
    let codes = code_inbox::recent(&city.sign_in).await?;
    let rows = rows(codes, Clock::system().now());
    if rows.is_empty() {
        terminal::step(format_args!(
            "no code is valid now. Enter a phone number at {0}/ride/ or {0}/drive/, and run this command again",
            city.address()
        ));
    } else {
        let header = ["phone", "app", "code", "valid for"];
        println!("{}", crate::table::aligned(header, rows, 3));
    }
    Ok(ExitCode::SUCCESS)
}

fn rows(codes: Vec<SentCode>, now: Timestamp) -> Vec<[String; 4]> {
    let row = |sent: SentCode| {
        let left_s = (sent.expire_time - now).num_seconds();
        let left = format!("{}:{:02} min", left_s / 60, left_s % 60);
        (left_s > 0).then(|| [sent.phone, sent.role.to_lowercase(), sent.code, left])
    };
    codes.into_iter().filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;

    use super::*;

    #[test]
    fn an_expired_code_is_not_shown() {
        let now = Timestamp::UNIX_EPOCH;
        let sent = |left_s| SentCode {
            phone: "+14155550100".to_owned(),
            role: "DRIVER".to_owned(),
            code: "123456".to_owned(),
            expire_time: now + TimeDelta::seconds(left_s),
        };
        assert_eq!(
            rows(vec![sent(65), sent(0)], now),
            [["+14155550100", "driver", "123456", "1:05 min"]]
        );
    }
}
