//! `hexcab evaluate cars`: how many cars a time of the week needs.

use anyhow::{anyhow, bail};
use chrono::{Datelike as _, Days, NaiveDate, NaiveTime, TimeDelta, Timelike as _, Weekday};
use hexcab_evaluate::{
    Assumptions, Evaluation, Evaluator, Part,
    cars::{CarsAnswer, DayCars},
    sim::Rules,
};

use super::{city, days, evaluation, off_the_map, percent, print, read, time};
use crate::{
    cli::{CarsArguments, WeekTime, week_time},
    command::evaluate::Progress,
    table::aligned,
};

/// The highest number of recorded days that are simulated, unless they are named.
const DAYS_MAX: usize = 4;
/// A recorded day begins at this hour.
const DAY_BEGINS_H: u32 = 4;

pub fn answer(arguments: &CarsArguments) -> anyhow::Result<()> {
    let recording = &arguments.recording;
    let at = week_time(&arguments.at.join(" ")).map_err(|problem| anyhow!("--at: {problem}"))?;
    // From a range, the right days of the week are used.
    for span in recording.days.iter().filter(|span| span.from == span.to) {
        check_weekday(span.from, at)?;
    }
    let assumptions = Assumptions::default()
        .with_everybody_ordering()
        .with_fixed_patience(arguments.within);
    let evaluator = read(recording, city(recording)?)?.with_assumptions(assumptions);
    let parameters = parameters(arguments, at, &evaluator)?;
    let part = Part {
        from: at.time,
        length: TimeDelta::from_std(arguments.length)?,
    };
    let mut progress = Progress::new();
    let found = evaluator.cars(&parameters, part, arguments.served, &mut |text| {
        progress.show(text);
    });
    progress.end();
    let found = found?;
    let until = part.from.overflowing_add_signed(part.length).0;
    let span = format!(
        "{} from {} to {}",
        name(at.day),
        part.from.format("%H:%M"),
        until.format("%H:%M")
    );
    let goal = format!(
        "{} of the riders are picked up within {}",
        percent(arguments.served),
        time(arguments.within.as_secs_f64())
    );
    let sentences = sentences(&found, &span, &goal);
    let rows = found.results.iter().map(|result| {
        let [low, high] = [result.lowest_served_share, result.highest_served_share].map(percent);
        [
            result.cars.to_string(),
            percent(result.served_share),
            if low == high {
                low
            } else {
                format!("{low} to {high}")
            },
            time(result.wait_mean_s),
        ]
    });
    let header = ["cars", "riders served", "on single days", "average wait"];
    let table = aligned(header, rows, 1);
    let mut remarks: Vec<String> = found
        .days
        .iter()
        .map(|day| {
            format!(
                "On {}, {} cars were on the road, and {} riders requested a ride.",
                day.day, day.recorded_cars, day.requests
            )
        })
        .collect();
    remarks.push(
        "Recordings have only riders who got a ride. If others gave up then, you need more cars."
            .to_owned(),
    );
    remarks.extend(off_the_map(&evaluator, &parameters.days));
    print(recording, &sentences, &found, &table, &remarks)
}

/// Chooses the recorded days, and adds what the question says about riders.
fn parameters(
    arguments: &CarsArguments,
    at: WeekTime,
    evaluator: &Evaluator,
) -> anyhow::Result<Evaluation> {
    let parameters = evaluation(&arguments.recording, &evaluator.city);
    let policies = &parameters.policies;
    let has_earlier = policies.iter().any(|policy| policy.reposition.is_some());
    let days = days(
        &arguments.recording,
        evaluator,
        DAYS_MAX,
        has_earlier,
        |day| date_of(day, at.time).weekday() == at.day,
    );
    if days.is_empty() {
        let earlier = if has_earlier {
            " with an earlier day for the forecast"
        } else {
            ""
        };
        bail!(
            "there is no complete recorded {}{earlier}; choose another day, or import more rides",
            name(at.day)
        );
    }
    let mut parameters = Evaluation {
        days,
        demand: arguments.demand,
        rules: Rules {
            patience_ms: i64::try_from(arguments.within.as_millis())?,
            ..parameters.rules
        },
        ..parameters
    };
    parameters.options.max_eta_s = arguments.within.as_secs_f64();
    Ok(parameters)
}

/// Refuses a named day that has the time in question on another day of the week.
fn check_weekday(day: NaiveDate, at: WeekTime) -> anyhow::Result<()> {
    let date = date_of(day, at.time);
    if date.weekday() == at.day {
        return Ok(());
    }
    let time = at.time.format("%H:%M");
    let night = if date == day {
        ""
    } else {
        " Recorded days end at 04:00, so a night belongs to the day before."
    };
    bail!(
        "--day {day}: its {time} is on a {}, but the question is about a {}; name another day, or leave out --day.{night}",
        name(date.weekday()),
        name(at.day)
    )
}

fn sentences(found: &CarsAnswer, span: &str, goal: &str) -> Vec<String> {
    let most = found.results.last().map_or(0, |result| result.cars);
    let answer = match found.cars {
        Some(cars) => format!("You need about {cars} cars on {span}, so that {goal}."),
        None => {
            format!("No number of cars is enough on {span}, so that {goal}. {most} were tried.")
        }
    };
    let needed = |day: &DayCars| {
        let cars = day
            .cars
            .map_or_else(|| format!("more than {most}"), |cars| cars.to_string());
        format!("{cars} on {}", day.day)
    };
    let each: Vec<String> = found.days.iter().map(needed).collect();
    let differ = match each.as_slice() {
        [_] => "Only one recorded day was used, and a busier one needs more.".to_owned(),
        _ => format!("The recorded days differ: {}.", each.join(", ")),
    };
    vec![answer, differ]
}

/// The date on which the clock shows this time in a recorded day, which ends at four on the next
/// date.
fn date_of(day: NaiveDate, time: NaiveTime) -> NaiveDate {
    if time.hour() < DAY_BEGINS_H {
        day + Days::new(1)
    } else {
        day
    }
}

const fn name(day: Weekday) -> &'static str {
    match day {
        Weekday::Mon => "Monday",
        Weekday::Tue => "Tuesday",
        Weekday::Wed => "Wednesday",
        Weekday::Thu => "Thursday",
        Weekday::Fri => "Friday",
        Weekday::Sat => "Saturday",
        Weekday::Sun => "Sunday",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_answer_says_how_the_days_differ() {
        let day = |day: &str, cars| DayCars {
            day: day.parse().unwrap(),
            requests: 900,
            recorded_cars: 300,
            cars,
        };
        let found = |cars, days| CarsAnswer {
            cars,
            days,
            results: Vec::new(),
        };
        let two = found(
            Some(128),
            vec![day("2008-05-23", Some(118)), day("2008-05-30", Some(131))],
        );
        let said = sentences(&two, "Friday from 22:00 to 23:00", "95 % are served");
        assert_eq!(
            said[0],
            "You need about 128 cars on Friday from 22:00 to 23:00, so that 95 % are served."
        );
        assert_eq!(
            said[1],
            "The recorded days differ: 118 on 2008-05-23, 131 on 2008-05-30."
        );
        let one = found(None, vec![day("2008-05-23", None)]);
        let said = sentences(&one, "Friday", "all are served").join(" ");
        assert!(
            said.starts_with("No number of cars is enough on Friday"),
            "{said}"
        );
        assert!(said.contains("Only one recorded day"), "{said}");
    }

    #[test]
    fn a_named_day_must_be_the_day_in_question() {
        let check = |day: &str, hour| {
            let time = NaiveTime::from_hms_opt(hour, 0, 0).unwrap();
            let at = WeekTime {
                day: Weekday::Fri,
                time,
            };
            let checked = check_weekday(day.parse().unwrap(), at);
            checked.map_err(|error| error.to_string())
        };
        assert_eq!(check("2008-05-30", 22), Ok(()));
        assert_eq!(check("2008-05-29", 2), Ok(()));
        let wrong = check("2008-05-28", 22).unwrap_err();
        assert!(wrong.contains("its 22:00 is on a Wednesday"), "{wrong}");
        let night = check("2008-05-30", 2).unwrap_err();
        assert!(night.contains("belongs to the day before"), "{night}");
    }

    #[test]
    fn the_hours_after_midnight_belong_to_the_day_before() {
        let friday: NaiveDate = "2008-05-30".parse().unwrap();
        let at = |hour| NaiveTime::from_hms_opt(hour, 0, 0).unwrap();
        assert_eq!(date_of(friday, at(22)), friday);
        assert_eq!(date_of(friday, at(2)), friday.succ_opt().unwrap());
    }
}
