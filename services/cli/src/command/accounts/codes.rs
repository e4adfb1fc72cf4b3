//! `hexcab codes`: prints the sign-in codes that are valid, for a fleet that has no provider of text
//! messages yet.

use std::process::ExitCode;

use anyhow::anyhow;
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{EnumText as _, timestamp},
    identity::v1::{ListCodesRequest, ValidCode, identity_service_client::IdentityServiceClient},
};
use hexcab_stack::{folder::CityFile, services::Service, terminal};
use hexcab_types::Timestamp;

use crate::{cli::CodesArguments, command::connection};

/// Prints the codes, the newest first.
///
/// # Errors
/// Fails when no city is running, or when a provider sends its codes.
pub async fn run(arguments: CodesArguments) -> anyhow::Result<ExitCode> {
    let identity = match arguments.identity.zip(arguments.service_token_file) {
        Some((address, token_file)) => connection::to_address(&address, &token_file)?,
        None => {
            let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
            connection::to_service(&city, Service::Identity)?
        }
    };
    let listed = IdentityServiceClient::new(identity)
        .list_codes(ListCodesRequest {})
        .await
        .map_err(|status| anyhow!("identity: {}", status.message()))?;
    let rows = rows(listed.into_inner().codes, Clock::system().now());
    if rows.is_empty() {
        terminal::step(
            "no code is valid now. Enter a phone number in the app at /ride/ or /drive/, and run this command again",
        );
    } else {
        let header = ["phone", "app", "code", "valid for"];
        println!("{}", crate::table::aligned(header, rows, 3));
    }
    Ok(ExitCode::SUCCESS)
}

fn rows(codes: Vec<ValidCode>, now: Timestamp) -> Vec<[String; 4]> {
    let row = |valid: ValidCode| {
        let left_s = (timestamp(valid.expire_time, "expire_time").ok()? - now).num_seconds();
        let left = format!("{}:{:02} min", left_s / 60, left_s % 60);
        let app = valid.role().text().to_lowercase();
        (left_s > 0).then_some([valid.phone, app, valid.code, left])
    };
    codes.into_iter().filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use chrono::TimeDelta;
    use hexcab_proto::{convert::to_timestamp, identity::v1::Role};

    use super::*;

    #[test]
    fn an_expired_code_is_not_shown() {
        let now = Timestamp::UNIX_EPOCH;
        let sent = |left_s| ValidCode {
            phone: "+14155550100".to_owned(),
            role: Role::Driver.into(),
            code: "123456".to_owned(),
            expire_time: Some(to_timestamp(now + TimeDelta::seconds(left_s))),
        };
        assert_eq!(
            rows(vec![sent(65), sent(0)], now),
            [["+14155550100", "driver", "123456", "1:05 min"]]
        );
    }
}
