//! `hexcab ledger`: prints the trial balance or the statement of a driver or a customer, and posts
//! manual transfers.
//!
//! The totals of the trial balance must be zero for every currency.

use std::{collections::BTreeMap, process::ExitCode};

use anyhow::{Context as _, bail};
use comfy_table::Table;
use hexcab_chassis::client::Channel;
use hexcab_cities::{City, Tz};
use hexcab_proto::{
    common::v1 as common,
    convert,
    payment::v1::{
        AccountBalance, DriverStatement, GetDriverStatementRequest, GetTrialBalanceRequest,
        StatementKind, StatementLine, payment_service_client::PaymentServiceClient,
    },
};
use hexcab_stack::{folder::CityFile, services::Service};
use hexcab_types::{Currency, DriverId, Money, Timestamp, id::CustomerId};
use serde_json::{Value, json};

use super::refused;
use crate::{
    cli::{LedgerArguments, LedgerCommand},
    command::connection,
    local_time,
};

mod customer;
mod post;

/// Runs the subcommand. The exit code is 1 when the trial balance does not sum to zero.
///
/// # Errors
/// Fails when no city is running, or when payment does not answer or refuses the request.
pub async fn run(arguments: LedgerArguments) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    let channel = connection::to_service(&city, Service::Payment)?;
    match arguments.command {
        LedgerCommand::Balance { all } => {
            balance(PaymentServiceClient::new(channel), all, arguments.json).await
        }
        LedgerCommand::Post(transfer) => {
            post::run(channel, city.rules()?.currency, transfer, arguments.json).await?;
            Ok(ExitCode::SUCCESS)
        }
        LedgerCommand::Statement { account, from, to } => {
            let rules = city.rules()?;
            let period = Period::parse(&rules, from.as_deref(), to.as_deref())?;
            let statements = match Holder::parse(&account)? {
                Holder::Driver(driver) => driver_statements(channel, driver, period).await?,
                Holder::Customer(id) => {
                    customer::statements(channel, id, period, rules.currency).await?
                }
            };
            print_statements(&account, &statements, rules.time_zone, arguments.json)?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

async fn balance(
    client: PaymentServiceClient<Channel>,
    all: bool,
    json: bool,
) -> anyhow::Result<ExitCode> {
    let request = GetTrialBalanceRequest {
        summed: !all,
        ..GetTrialBalanceRequest::default()
    };
    let response = client
        // There is an account for each rider.
        .max_decoding_message_size(usize::MAX)
        .get_trial_balance(request)
        .await
        .map_err(refused)?;
    let accounts = read(&response.into_inner().accounts)?;
    let totals = totals(&accounts)?;
    if json {
        println!(
            "{}",
            serde_json::to_string_pretty(&balance_json(&accounts, &totals))?
        );
    } else {
        println!("{}", balance_table(&accounts, &totals));
    }
    let even = totals
        .values()
        .all(|(posted, pending)| (posted.minor, pending.minor) == (0, 0));
    Ok(crate::command::exit_code(even))
}

/// An account in one currency: name, posted balance, pending balance.
type Account = (String, Money, Money);
/// The posted and the pending total of each currency.
type Totals = BTreeMap<Currency, (Money, Money)>;

fn read(accounts: &[AccountBalance]) -> anyhow::Result<Vec<Account>> {
    let account = |one: &AccountBalance| {
        let posted = money(one.posted.as_ref(), "posted")?;
        Ok((
            one.account.clone(),
            posted,
            money(one.pending.as_ref(), "pending")?,
        ))
    };
    accounts.iter().map(account).collect()
}

fn totals(accounts: &[Account]) -> anyhow::Result<Totals> {
    let mut totals = Totals::new();
    for (account, posted, pending) in accounts {
        let zero = Money::zero(posted.currency);
        let sums = totals.entry(posted.currency).or_insert((zero, zero));
        let added = (sums.0.plus(*posted), sums.1.plus(*pending));
        *sums = match added {
            (Ok(posted), Ok(pending)) => (posted, pending),
            (Err(error), _) | (_, Err(error)) => {
                return Err(error)
                    .with_context(|| format!("cannot add the balance of {account} to the totals"));
            }
        };
    }
    Ok(totals)
}

fn balance_table(accounts: &[Account], totals: &Totals) -> Table {
    let mut table = crate::table::with_header(["account", "posted", "pending"]);
    for (account, posted, pending) in accounts {
        table.add_row([account.clone(), posted.to_string(), pending.to_string()]);
    }
    for (currency, (posted, pending)) in totals {
        let total = format!("total {currency}");
        table.add_row([total, posted.to_string(), pending.to_string()]);
    }
    crate::table::align_right(table, 1)
}

fn balance_json(accounts: &[Account], totals: &Totals) -> Value {
    let account = |(account, posted, pending): &Account| json!({"account": account, "posted": posted, "pending": pending});
    let total = |(currency, (posted, pending)): (&Currency, &(Money, Money))| json!({"currency": currency, "posted": posted, "pending": pending});
    json!({
        "accounts": accounts.iter().map(account).collect::<Vec<_>>(),
        "totals": totals.iter().map(total).collect::<Vec<_>>(),
    })
}

/// Whose account a statement shows.
#[derive(Debug, PartialEq, Eq)]
enum Holder {
    Driver(DriverId),
    Customer(CustomerId),
}

impl Holder {
    fn parse(account: &str) -> anyhow::Result<Self> {
        let driver = DriverId::from_name(account).map(Self::Driver).ok();
        let customer = CustomerId::from_name(account).map(Self::Customer).ok();
        driver.or(customer).with_context(|| {
            format!("{account:?} is not a name of the form drivers/UUID or customers/UUID")
        })
    }
}

/// The times that a statement covers. It includes `from`, but not `to`.
#[derive(Debug, Clone, Copy)]
struct Period {
    from: Option<Timestamp>,
    to: Option<Timestamp>,
}

impl Period {
    fn parse(city: &City, from: Option<&str>, to: Option<&str>) -> anyhow::Result<Self> {
        let time = |text: Option<&str>, flag: &str| {
            text.map(|text| local_time::parse(flag, text, city))
                .transpose()
        };
        Ok(Self {
            from: time(from, "--from")?,
            to: time(to, "--to")?,
        })
    }
}

async fn driver_statements(
    channel: Channel,
    driver: DriverId,
    period: Period,
) -> anyhow::Result<Vec<Statement>> {
    let request = GetDriverStatementRequest {
        driver: driver.name(),
        from_time: period.from.map(convert::to_timestamp),
        to_time: period.to.map(convert::to_timestamp),
    };
    let response = PaymentServiceClient::new(channel)
        .get_driver_statement(request)
        .await
        .map_err(refused)?
        .into_inner();
    response.statements.iter().map(Statement::parse).collect()
}

fn print_statements(
    account: &str,
    statements: &[Statement],
    time_zone: Tz,
    json: bool,
) -> anyhow::Result<()> {
    if json {
        let all: Vec<Value> = statements.iter().map(Statement::json).collect();
        println!(
            "{}",
            serde_json::to_string_pretty(&json!({"account": account, "statements": all}))?
        );
        return Ok(());
    }
    if statements.is_empty() {
        bail!(
            "{account} has no account in the ledger; `hexcab ledger balance --all` lists the accounts"
        );
    }
    for statement in statements {
        println!("{}", statement.table(time_zone));
    }
    Ok(())
}

struct Statement {
    opening: Money,
    closing: Money,
    lines: Vec<Line>,
    /// Of a customer: the charges that are on no invoice yet, and not in `closing`.
    uninvoiced: Option<Money>,
}

struct Line {
    at: Timestamp,
    what: &'static str,
    about: String,
    amount: Money,
    balance: Money,
}

impl Statement {
    fn parse(statement: &DriverStatement) -> anyhow::Result<Self> {
        Ok(Self {
            opening: money(statement.opening.as_ref(), "opening")?,
            closing: money(statement.closing.as_ref(), "closing")?,
            lines: statement
                .lines
                .iter()
                .map(Line::parse)
                .collect::<Result<_, _>>()?,
            uninvoiced: None,
        })
    }

    /// The times are local times of the city.
    fn table(&self, time_zone: Tz) -> Table {
        let mut table = crate::table::with_header(["time", "what", "about", "amount", "balance"]);
        let edge = |what: &str, balance: Money| {
            let none = String::new;
            [none(), what.to_owned(), none(), none(), balance.to_string()]
        };
        table.add_row(edge("opening", self.opening));
        for line in &self.lines {
            table.add_row([
                line.at
                    .with_timezone(&time_zone)
                    .format("%Y-%m-%d %H:%M:%S")
                    .to_string(),
                line.what.to_owned(),
                line.about.clone(),
                line.amount.to_string(),
                line.balance.to_string(),
            ]);
        }
        table.add_row(edge("closing", self.closing));
        if let Some(uninvoiced) = self.uninvoiced {
            table.add_row(edge("not invoiced yet", uninvoiced));
        }
        crate::table::align_right(table, 3)
    }

    fn json(&self) -> Value {
        let line = |line: &Line| json!({"time": line.at, "what": line.what, "about": line.about, "amount": line.amount, "balance": line.balance});
        let lines: Vec<Value> = self.lines.iter().map(line).collect();
        let mut statement =
            json!({"opening": self.opening, "closing": self.closing, "lines": lines});
        if let Some(uninvoiced) = self.uninvoiced {
            statement["uninvoiced"] = json!(uninvoiced);
        }
        statement
    }
}

impl Line {
    fn parse(line: &StatementLine) -> anyhow::Result<Self> {
        Ok(Self {
            at: convert::timestamp(line.post_time, "post_time")?,
            what: kind_name(line.kind()),
            about: format!("{}{}", line.trip, line.payout),
            amount: money(line.amount.as_ref(), "amount")?,
            balance: money(line.balance.as_ref(), "balance")?,
        })
    }
}

const fn kind_name(kind: StatementKind) -> &'static str {
    match kind {
        StatementKind::Unspecified => "?",
        StatementKind::Earning => "earning",
        StatementKind::Cash => "cash collected",
        StatementKind::Tip => "tip",
        StatementKind::Clawback => "clawback",
        StatementKind::Payout => "payout",
        StatementKind::Adjustment => "adjustment",
        StatementKind::Compensation => "compensation",
        StatementKind::Payment => "payment",
    }
}

fn money(amount: Option<&common::Money>, field: &str) -> anyhow::Result<Money> {
    convert::money(amount.cloned(), field).context("cannot read the response of payment")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn account(name: &str, posted: i64, pending: i64, currency: Currency) -> Account {
        let money = |minor| Money::new(minor, currency);
        (name.to_owned(), money(posted), money(pending))
    }

    #[test]
    fn totals_are_listed_last_for_each_currency() {
        let accounts = [
            account("processor", -2_000, -300, Currency::Usd),
            account("drivers/x", 1_400, 0, Currency::Usd),
            account("platform:revenue", 600, 300, Currency::Usd),
            account("bank", 5, 0, Currency::Jpy),
        ];
        let totals = totals(&accounts).unwrap();
        let totals_in = |currency| {
            totals
                .get(&currency)
                .map(|(posted, pending)| (posted.minor, pending.minor))
        };
        assert_eq!(totals_in(Currency::Usd), Some((0, 0)));
        assert_eq!(totals_in(Currency::Jpy), Some((5, 0)));
        let text = balance_table(&accounts, &totals).to_string();
        let last: Vec<&str> = text.lines().rev().skip(1).take(2).collect();
        assert!(
            last[1].contains("total JPY") && last[1].contains("5 JPY"),
            "{text}"
        );
        assert!(
            last[0].contains("total USD") && last[0].contains("0.00 USD"),
            "{text}"
        );
    }

    #[test]
    fn a_statement_needs_a_driver_or_a_customer_and_valid_times() {
        let id = uuid::Uuid::from_u128(1);
        let holder = |collection: &str| Holder::parse(&format!("{collection}/{id}")).ok();
        assert_eq!(holder("drivers"), Some(Holder::Driver(id.into())));
        assert_eq!(holder("customers"), Some(Holder::Customer(id.into())));
        assert_eq!(holder("riders"), None);

        let city = City::built_in("sf").unwrap();
        let period = Period::parse(&city, Some("2008-05-30T17:00"), None).unwrap();
        let from_s = period.from.map(|time| time.timestamp());
        assert_eq!((from_s, period.to), (Some(1_212_192_000), None));
        assert!(Period::parse(&city, None, Some("yesterday")).is_err());
    }
}
