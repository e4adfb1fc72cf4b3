//! The command-line flags. They are the only settings; HEXCAB_* variables are not read.

use std::{path::PathBuf, str::FromStr, time::Duration};

use chrono::{NaiveDateTime, TimeDelta, TimeZone as _};
use clap::Parser;
use hexcab_chassis::ClockConfig;
use hexcab_cities::Tz;
use hexcab_market::people::Assumptions;
use hexcab_types::Timestamp;

use crate::random::{OfferAnswerRates, RiderRates};

/// More than twice the largest city that was measured.
const DRIVERS_MAX: usize = 200_000;

/// Simulates the riders and drivers of a city through the platform's public API.
///
/// Requests and drivers are drawn at random from the city's profile. With --data they are the
/// recorded rides and shifts of the same window. All times follow the city's clock.
#[derive(Debug, Clone, Parser)]
#[command(
    name = "hexcab-simulator",
    version,
    args_override_self = true,
    after_help = "\
Examples:
  hexcab simulate --gateway http://127.0.0.1:8080 --sign-in http://127.0.0.1:8081 --for 60m --seed 7 --report r.json
  hexcab simulate --gateway … --sign-in … --data data/sf --from 2008-05-30T17:00 --clock 1700000000000,1212192000000,20

Ends when the window is over and its rides have finished; SIGTERM or Ctrl-C ends it early, with a report.
Exits with 0 unless it could not start."
)]
pub struct Flags {
    /// Base URL of the gateway
    #[arg(long, value_name = "URL")]
    pub gateway: String,
    /// Base URL of the service that issues tokens (POST /v1/tokens)
    #[arg(long, value_name = "URL")]
    pub sign_in: String,
    /// Riders and drivers have accounts, and sign in by phone. The service of --sign-in must
    /// receive their codes (GET /v1/codes/PHONE), as that of `hexcab up` does
    #[arg(long)]
    pub accounts: bool,
    /// Simulate only drivers [default: 20]. They have accounts, accept every offer, and take the
    /// rides that people order. Of --data, only the street graph is used
    #[arg(long, conflicts_with = "accounts")]
    pub on_call: bool,
    /// Draw requests and drivers at random, even with --data. In a city without a profile, they are
    /// spread over its streets
    #[arg(long, conflicts_with_all = ["on_call", "demand_steps"])]
    pub random_demand: bool,
    /// Id of a built-in city, or the directory that contains its city.toml
    #[arg(long, default_value = "sf")]
    pub city: String,
    /// Length of the simulated window in city time, such as 90s, 60m or 2h, at most 168h
    #[arg(long = "for", value_name = "TIME", default_value = "60m")]
    pub window: CityDuration,
    /// Start of the window in the city's local time. It selects the hour of the week and, with
    /// --data, the recorded rides
    #[arg(long, value_name = "YYYY-MM-DDTHH:MM", default_value = "2008-05-30T17:00", value_parser = local_time)]
    pub from: NaiveDateTime,
    /// Number of drivers at the start. Default: the usual number for that hour or, with --data, all
    /// recorded shifts. With --data, shifts are left out or copied to reach this number. At most 200000
    #[arg(long, value_name = "N", value_parser = drivers)]
    pub drivers: Option<usize>,
    /// Number of requests as a multiple of the usual (or recorded) number, at most 100
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = scale)]
    pub demand_scale: f64,
    /// Demand that changes: each number is the demand in an equal part of the window, as a multiple
    /// of --demand-scale
    #[arg(long, value_name = "X,X…", value_delimiter = ',', value_parser = scale, conflicts_with = "data")]
    pub demand_steps: Vec<f64>,
    /// Seed of all random decisions
    #[arg(long, value_name = "N", default_value_t = 7)]
    pub seed: u64,
    /// Directory with recorded rides and shifts, and the street graph
    #[arg(long, value_name = "DIR")]
    pub data: Option<PathBuf>,
    /// The city's clock: `system`, or `epoch_ms,base_ms,speed` as in HEXCAB_CLOCK of the services.
    /// With a fourth part, the file of an adjustable clock, the simulation slows the clock down
    /// when the machine cannot follow
    #[arg(long, value_name = "SPEC", default_value = "system")]
    pub clock: ClockConfig,
    /// File to write the report to, as JSON
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Share of offers that drivers accept
    #[arg(long, value_name = "SHARE", default_value_t = 0.90, value_parser = share)]
    pub accept_rate: f64,
    /// Share of offers that drivers decline
    #[arg(long, value_name = "SHARE", default_value_t = 0.07, value_parser = share)]
    pub decline_rate: f64,
    /// Share of offers that drivers do not answer. The three shares must add up to 1
    #[arg(long, value_name = "SHARE", default_value_t = 0.03, value_parser = share)]
    pub ignore_rate: f64,
    /// Share of suggestions to wait elsewhere that idle drivers follow. They dismiss half of the
    /// others and ignore the rest
    #[arg(long, value_name = "SHARE", default_value_t = 0.75, value_parser = share)]
    pub follow: f64,
    /// Share of riders who cancel while they wait
    #[arg(long, value_name = "SHARE", default_value_t = 0.02, value_parser = share)]
    pub cancel_rate: f64,
    /// Riders cancel when no driver has arrived after this city time. Default: they wait until the
    /// platform ends the search, or as --market assumes
    #[arg(long, value_name = "TIME")]
    pub patience: Option<CityDuration>,
    /// Share of riders who keep their WebSocket open during the ride. The others poll the trip when
    /// the ride should be over
    #[arg(long, value_name = "SHARE", default_value_t = 0.25, value_parser = share)]
    pub follow_rate: f64,
    /// Share of riders who pay in cash
    #[arg(long, value_name = "SHARE", default_value_t = 0.10, value_parser = share)]
    pub cash_rate: f64,
    /// Share of riders who arrive at the pickup one to five minutes late
    #[arg(long, value_name = "SHARE", default_value_t = 0.05, value_parser = share)]
    pub late_rate: f64,
    /// Share of riders who do not come to the pickup
    #[arg(long, value_name = "SHARE", default_value_t = 0.005, value_parser = share)]
    pub no_show_rate: f64,
    /// Share of riders who tip. Riders who pay in cash do not tip
    #[arg(long, value_name = "SHARE", default_value_t = 0.20, value_parser = share)]
    pub tip_rate: f64,
    /// Share of riders who pre-book
    #[arg(long, value_name = "SHARE", default_value_t = 0.0, value_parser = share)]
    pub booking_rate: f64,
    /// How long before the pickup they book, in city time. Add it to --drain
    #[arg(long, value_name = "TIME", default_value = "30m")]
    pub booking_lead: CityDuration,
    /// Share of pickups at which the driver's phone loses the network. The ride goes on, and its
    /// positions and steps arrive later
    #[arg(long, value_name = "SHARE", default_value_t = 0.0, value_parser = share, conflicts_with = "on_call")]
    pub dead_spot_rate: f64,
    /// How long such a dead spot lasts, in city time
    #[arg(long, value_name = "TIME", default_value = "20m")]
    pub dead_spot_length: CityDuration,
    /// How long open rides may continue after the window, in city time
    #[arg(long, value_name = "TIME", default_value = "45m")]
    pub drain: CityDuration,
    /// Number of processes that share the drivers [default: as many as the limit of open files
    /// requires]
    #[arg(long, value_name = "N", conflicts_with = "on_call", value_parser = clap::value_parser!(u8).range(1..))]
    pub processes: Option<u8>,
    /// Makes this one of the further processes of a simulation, which simulate only drivers
    #[arg(long, hide = true)]
    pub drivers_for_parent: bool,
    /// Which log lines are written to stderr, in `tracing` filter syntax
    #[arg(long, value_name = "FILTER", default_value = "warn")]
    pub log: String,
    /// Riders and drivers follow the assumptions of `hexcab evaluate`: riders order less at a higher
    /// price or wait and lose patience, and idle drivers return to busy places. Giving any of the
    /// assumptions implies this
    #[arg(long)]
    pub market: bool,
    #[command(flatten)]
    pub assumptions: Option<Assumptions>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CityDuration(pub TimeDelta);

/// The text is not a valid duration.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("expected a duration such as 90s, 60m or 2h, of at most 168h")]
pub struct InvalidDuration;

impl FromStr for CityDuration {
    type Err = InvalidDuration;
    fn from_str(text: &str) -> Result<Self, InvalidDuration> {
        let (digits, unit_s) = match text.char_indices().next_back().ok_or(InvalidDuration)? {
            (at, 's') => (&text[..at], 1),
            (at, 'm') => (&text[..at], 60),
            (at, 'h') => (&text[..at], 3_600),
            _ => return Err(InvalidDuration),
        };
        let count: u32 = digits.parse().map_err(|_| InvalidDuration)?;
        let seconds = u64::from(count) * unit_s;
        if (1..=168 * 3_600).contains(&seconds) {
            TimeDelta::from_std(Duration::from_secs(seconds))
                .map(Self)
                .map_err(|_| InvalidDuration)
        } else {
            Err(InvalidDuration)
        }
    }
}

impl Flags {
    /// Checks flags that depend on each other.
    ///
    /// # Errors
    /// When the shares of accepted, declined and ignored offers do not add up to 1.
    pub fn checked(self) -> Result<Self, String> {
        let sum = self.accept_rate + self.decline_rate + self.ignore_rate;
        if (sum - 1.0).abs() > 1e-6 {
            return Err(format!(
                "--accept-rate, --decline-rate and --ignore-rate must add up to 1, but their sum is {sum:.3}"
            ));
        }
        Ok(self)
    }

    /// The start of the window. When the local time exists twice because clocks are set back, it is
    /// the earlier one.
    ///
    /// # Errors
    /// When the local time does not exist because clocks are set forward.
    pub(crate) fn from_in(&self, zone: Tz) -> Result<Timestamp, String> {
        let at = zone.from_local_datetime(&self.from).earliest();
        at.map(|at| at.to_utc())
            .ok_or_else(|| format!("--from {}: this time does not exist in {zone}, because clocks are set forward; choose another time", self.from))
    }

    /// How drivers answer offers.
    pub(crate) const fn answers(&self) -> OfferAnswerRates {
        if self.on_call {
            return OfferAnswerRates {
                accept: 1.0,
                decline: 0.0,
            };
        }
        OfferAnswerRates {
            accept: self.accept_rate,
            decline: self.decline_rate,
        }
    }

    /// How riders behave.
    pub(crate) const fn riders(&self) -> RiderRates {
        RiderRates {
            cancel: self.cancel_rate,
            follow: self.follow_rate,
            cash: self.cash_rate,
            late: self.late_rate,
            no_show: self.no_show_rate,
            tip: self.tip_rate,
        }
    }
}

fn local_time(text: &str) -> Result<NaiveDateTime, String> {
    ["%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M"]
        .iter()
        .find_map(|format| NaiveDateTime::parse_from_str(text, format).ok())
        .ok_or_else(|| "expected a local time such as 2008-05-30T17:00".to_owned())
}

fn share(text: &str) -> Result<f64, String> {
    number(text, 0.0, 1.0)
}

/// Parses a number of drivers.
///
/// # Errors
/// Names the limit.
pub fn drivers(text: &str) -> Result<usize, String> {
    text.parse()
        .ok()
        .filter(|count| *count <= DRIVERS_MAX)
        .ok_or_else(|| format!("expected a whole number from 0 to {DRIVERS_MAX}"))
}

/// Parses a multiple of the usual demand.
///
/// # Errors
/// Names the limit.
pub fn scale(text: &str) -> Result<f64, String> {
    number(text, 0.0, 100.0)
}

fn number(text: &str, least: f64, most: f64) -> Result<f64, String> {
    let wrong = || format!("expected a number from {least} to {most}");
    let number: f64 = text.parse().map_err(|_| wrong())?;
    if (least..=most).contains(&number) {
        Ok(number)
    } else {
        Err(wrong())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEEDED: [&str; 5] = [
        "hexcab-simulator",
        "--gateway",
        "http://g",
        "--sign-in",
        "http://s",
    ];

    fn flags(more: &[&str]) -> Result<Flags, String> {
        let parsed =
            Flags::try_parse_from(NEEDED.iter().chain(more)).map_err(|error| error.to_string())?;
        parsed.checked()
    }

    #[test]
    fn by_default_the_window_is_a_friday_evening_in_san_francisco() {
        let flags = flags(&[]).unwrap();
        assert_eq!(flags.window, CityDuration(TimeDelta::minutes(60)));
        assert_eq!(flags.drain, CityDuration(TimeDelta::minutes(45)));
        let from = flags.from_in(Tz::named("America/Los_Angeles")).unwrap();
        assert_eq!(from, "2008-05-31T00:00:00Z".parse::<Timestamp>().unwrap());
        assert_eq!(flags.drivers, None);
    }

    #[test]
    fn invalid_values_are_refused() {
        for (flag, value) in [
            ("--for", "60"),
            ("--for", "0m"),
            ("--for", "-5m"),
            ("--for", "200h"),
            ("--for", "m"),
            ("--from", "yesterday"),
            ("--demand-scale", "-1"),
            ("--demand-scale", "NaN"),
            ("--cancel-rate", "1.5"),
            ("--clock", "fast"),
            ("--drivers", "-3"),
        ] {
            let arg = format!("{flag}={value}");
            assert!(flags(&[&arg]).is_err(), "{arg}");
        }
        assert!(
            flags(&["--accept-rate=0.5"])
                .unwrap_err()
                .contains("add up to 1")
        );
        assert!(
            flags(&[
                "--accept-rate=0.5",
                "--decline-rate=0.25",
                "--ignore-rate=0.25"
            ])
            .is_ok()
        );
    }

    #[test]
    fn a_local_time_that_clocks_skip_is_refused() {
        let flags = flags(&["--from=2008-03-09T02:30"]).unwrap();
        assert!(
            flags
                .from_in(Tz::named("America/Los_Angeles"))
                .unwrap_err()
                .contains("does not exist")
        );
    }
}
