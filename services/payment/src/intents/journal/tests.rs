//! Random sequences of payment events, each with its own ledger. They check that every cent is in
//! the right account.

mod definition;

use hexcab_ledger::{LedgerState, SubmitStatus};
use hexcab_types::{Currency, DriverId, PayoutId, RiderId};
use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::{
    intents::domain::{
        AnswerState, DriverPay, FinalAnswer, Hold, HoldStep, Method, ProcessorId, State,
        decide::{Command, decide},
        refund::{self, PaymentHistory, RefundTerms},
        samples::{customer, driver, ending, intent, usd},
    },
    payouts::{
        domain::payout::{LineState, lines},
        journal::{paid, payout, sent},
    },
};
use definition::{Balances, Definition, IntentRows};

/// An intent with its ledger, charges, refunds and disputes.
struct Life {
    book: LedgerState,
    intent: Intent,
    additional_charges: Vec<AdditionalCharge>,
    refunds: Vec<Refund>,
    disputes: Vec<Dispute>,
    was_incremented: bool,
}

impl Life {
    fn begin(method: Method, amount: i64) -> Self {
        let state = match method {
            Method::Card => State::RequiresHold,
            Method::Cash | Method::Terminal => State::AwaitsPaymentInCar,
            Method::Account => State::AwaitsBilling,
        };
        let intent = Intent {
            method,
            amount: usd(amount),
            ..intent(state, None)
        };
        let mut life = Self {
            book: LedgerState::default(),
            additional_charges: Vec::new(),
            refunds: Vec::new(),
            disputes: Vec::new(),
            was_incremented: false,
            intent,
        };
        if method == Method::Card {
            life.state(hold(&life.intent, at()));
        }
        life
    }

    fn state(&mut self, group: Vec<Transfer>) {
        if !group.is_empty() {
            assert_eq!(
                self.book.submit(&group),
                Ok(SubmitStatus::Applied),
                "{group:?}"
            );
            assert_eq!(
                self.book.submit(&group),
                Ok(SubmitStatus::AlreadyApplied),
                "a fact is stated once"
            );
        }
        let sums = self
            .book
            .accounts()
            .fold((0, 0), |(posted, pending), (_, totals)| {
                let promised = totals.credits_pending - totals.debits_pending;
                (posted + totals.net(), pending + promised)
            });
        assert_eq!(sums, (0, 0), "{group:?}");
    }

    fn happen(&mut self, event: &Event) {
        let group = of_event(&self.intent, event, at()).unwrap();
        self.state(group);
        self.intent = self.intent.clone().apply(event);
    }

    /// Applies a command if the domain accepts it. Returns whether it did.
    fn know(&mut self, command: Command) -> bool {
        let known = decide(&self.intent, command);
        if let Ok(event) = &known {
            self.happen(event);
        }
        known.is_ok()
    }

    fn increment_authorization(&mut self, by: i64) {
        self.intent.increment = usd(by);
        self.state(increment_authorization(&self.intent, at()));
    }

    fn add(&mut self, additional_charge: AdditionalCharge) {
        self.state(super::additional_charge(
            &self.intent,
            &additional_charge,
            at(),
        ));
        self.additional_charges.push(additional_charge);
    }

    fn answer_charge(&mut self, final_answer: FinalAnswer) {
        let Some(additional_charge) = self
            .additional_charges
            .iter_mut()
            .find(|additional_charge| additional_charge.answer.is_outstanding())
        else {
            return;
        };
        let before = additional_charge.clone();
        additional_charge.answer = additional_charge.answer.resolve(&final_answer).unwrap();
        assert!(self.know(Command::AnswerCharge(before, final_answer)));
    }

    fn give_back(&mut self, amount: Option<i64>, clawback: bool, final_answer: FinalAnswer) {
        let ask = RefundTerms {
            amount: amount.map(usd),
            clawback,
            earlier: Default::default(),
            reason: "late".into(),
            operator: Uuid::from_u128(7).into(),
        };
        let before = PaymentHistory {
            additional_charges: &self.additional_charges,
            refunds: &self.refunds,
            disputes: &self.disputes,
        };
        for part in refund::parts(&self.intent, before, &ask).unwrap_or_default() {
            let mut refund = Refund {
                id: Uuid::from_u128(100 + self.refunds.len() as u128).into(),
                source: part.source,
                amount: part.amount,
                driver_part: part.driver_part,
                tax_part: part.tax_part,
                clawback,
                reason: "late".into(),
                operator: Uuid::from_u128(7).into(),
                answer: AnswerState::Awaited,
                created_at: at(),
            };
            self.state(super::refund(&self.intent, &refund, at()));
            assert!(self.know(Command::AnswerRefund(refund.clone(), final_answer.clone())));
            refund.answer = refund.answer.resolve(&final_answer).unwrap();
            self.refunds.push(refund);
        }
    }

    /// The bank returns the newest refund that has succeeded.
    fn return_refund(&mut self) {
        let mut refunds = self.refunds.iter_mut().rev();
        let succeeded = |refund: &&mut Refund| {
            matches!(refund.answer, AnswerState::Final(FinalAnswer::Done { .. }))
        };
        let Some(refund) = refunds.find(succeeded) else {
            return;
        };
        let returned = refund.clone();
        refund.answer = refund.answer.give_up("x").unwrap();
        assert!(self.know(Command::ReturnRefund {
            refund: returned,
            code: "x".into()
        }));
    }

    fn dispute(&mut self, amount: i64, decisions: &[DisputeState]) {
        let Some(hold) = self.intent.state.taken().and(self.intent.state.hold()) else {
            return;
        };
        let mut dispute = Dispute {
            id: format!("dp_{}", self.disputes.len()),
            payment: hold.id.clone(),
            amount: usd(amount),
            reason: "fraudulent".into(),
            state: DisputeState::Open,
            opened_at: at(),
            closed_at: None,
            reversals: 0,
            respond_by: None,
        };
        self.happen(&Event::ChargebackOpened(dispute.clone()));
        for decision in decisions {
            dispute.reversals += i16::from(!dispute.is_open());
            dispute.state = *decision;
            self.happen(&Event::ChargebackClosed(dispute.clone()));
        }
        self.disputes.push(dispute);
    }

    /// Returns the posted and the pending balance of each account.
    fn balances(&self) -> Balances {
        let accounts = self.book.accounts().map(|((account, _), totals)| {
            let pending = totals.credits_pending - totals.debits_pending;
            (account.to_string(), (totals.net(), pending))
        });
        accounts.filter(|(_, balance)| *balance != (0, 0)).collect()
    }
}

fn at() -> Timestamp {
    Timestamp::UNIX_EPOCH
}

fn done(id: &str) -> FinalAnswer {
    FinalAnswer::Done {
        processor_id: ProcessorId(id.into()),
    }
}

fn refused() -> FinalAnswer {
    FinalAnswer::Refused { code: "x".into() }
}

fn final_answer(is_done: bool, id: &str) -> FinalAnswer {
    if is_done { done(id) } else { refused() }
}

#[derive(Debug, Clone)]
enum Turn {
    Hold(bool),
    IncrementAuthorization(i64),
    AnswerRaise(bool),
    LoseAnswer(HoldStep),
    End(Option<(i64, i64, i64)>),
    Settle(bool),
    AnswerCharge(bool),
    Tip(i64),
    Refund(Option<i64>, bool, bool),
    ReturnRefund,
    Dispute(i64, u8),
}

fn turns() -> impl Strategy<Value = Turn> {
    let amount = 1_i64..3_000;
    prop_oneof![
        2 => any::<bool>().prop_map(Turn::Hold),
        1 => amount.clone().prop_map(Turn::IncrementAuthorization),
        1 => any::<bool>().prop_map(Turn::AnswerRaise),
        1 => prop::sample::select([HoldStep::Place, HoldStep::Capture, HoldStep::Void].as_slice()).prop_map(Turn::LoseAnswer),
        2 => prop::option::of((amount.clone(), 0_i64..4_000, 0_i64..3_000)).prop_map(Turn::End),
        4 => any::<bool>().prop_map(Turn::Settle),
        2 => any::<bool>().prop_map(Turn::AnswerCharge),
        1 => amount.clone().prop_map(Turn::Tip),
        2 => (prop::option::of(amount.clone()), any::<bool>(), any::<bool>()).prop_map(|(a, b, c)| Turn::Refund(a, b, c)),
        1 => Just(Turn::ReturnRefund),
        1 => (amount, 0_u8..8).prop_map(|(amount, decisions)| Turn::Dispute(amount, decisions)),
    ]
}

fn take(life: &mut Life, turn: Turn, count: usize) {
    let code = || "x".to_owned();
    match turn {
        Turn::Hold(true) => {
            let processor_id = ProcessorId("pi_1".into());
            life.know(Command::PlaceHold { processor_id });
        }
        Turn::Hold(false) => {
            life.know(Command::DeclineHold { code: code() });
        }
        Turn::IncrementAuthorization(by) => {
            let held = matches!(life.intent.state, State::RequiresHold | State::Held(_));
            if held && life.intent.ending.is_none() && !life.was_incremented {
                life.was_incremented = true;
                life.increment_authorization(by);
            }
        }
        Turn::AnswerRaise(is_done) if life.intent.increment.minor > 0 => {
            let to = life.intent.amount.plus(life.intent.increment).unwrap();
            life.know(if is_done {
                Command::IncrementAuthorization { to }
            } else {
                Command::DeclineIncrement { code: code() }
            });
        }
        Turn::AnswerRaise(_) => {}
        Turn::LoseAnswer(step) => {
            life.know(Command::LoseAnswer(step));
        }
        Turn::End(charge) => end(life, charge),
        Turn::Settle(is_done) => settle(life, is_done, count),
        Turn::AnswerCharge(is_done) => {
            life.answer_charge(final_answer(is_done, &format!("pi_x{count}")))
        }
        Turn::Tip(amount) => {
            let may = matches!(
                life.intent.state,
                State::Captured { .. } | State::PaidInCar | State::Billed
            ) && !life
                .additional_charges
                .iter()
                .any(|additional_charge| additional_charge.answer.is_outstanding());
            if may {
                life.add(AdditionalCharge {
                    id: Uuid::from_u128(1_000 + count as u128).into(),
                    kind: AdditionalChargeKind::Tip { driver: driver() },
                    amount: usd(amount),
                    answer: AnswerState::Awaited,
                    created_at: at(),
                });
            }
        }
        Turn::Refund(amount, clawback, is_done) => {
            life.give_back(amount, clawback, final_answer(is_done, "re_1"));
        }
        Turn::ReturnRefund => life.return_refund(),
        Turn::Dispute(amount, decisions_made) => {
            // The bank changes its decision up to twice.
            use DisputeState::{Lost, Won};
            let decisions = [Lost, Won, Lost, Won];
            let first = usize::from(decisions_made % 2);
            let last = first + usize::from(decisions_made / 2);
            life.dispute(amount, &decisions[first..last]);
        }
    }
}

fn end(life: &mut Life, charge: Option<(i64, i64, i64)>) {
    if life.intent.ending.is_some() {
        return;
    }
    life.intent.ending = Some(match charge {
        None => ending(0),
        Some((amount, due, tax)) => Ending {
            charge: Charge {
                driver: Some(DriverPay {
                    driver: driver(),
                    amount: usd(due),
                }),
                tax: usd(tax.min(amount)),
                ..Charge::new(usd(amount))
            },
            ..ending(amount)
        },
    });
}

/// Settles the intent. An unanswered increase is answered first, because steps run in order.
fn settle(life: &mut Life, is_done: bool, count: usize) {
    let Some(Ending { charge, .. }) = life.intent.ending else {
        return;
    };
    let hold = life
        .intent
        .state
        .hold()
        .map(|Hold { amount, .. }| amount.minor);
    let raised = life.intent.amount.minor + life.intent.increment.minor;
    if hold.is_some_and(|held| held < raised) && !life.intent.state.is_terminal() {
        life.know(Command::DeclineIncrement { code: "x".into() });
    }
    let was_terminal = life.intent.state.is_terminal();
    for command in [
        Command::Void,
        Command::CollectInCar,
        Command::Bill {
            customer: customer(),
        },
        Command::Owe,
        Command::Capture {
            amount: usd(charge.amount.minor.min(hold.unwrap_or_default())),
        },
        Command::FailCapture { code: "x".into() },
    ] {
        if !is_done && matches!(command, Command::Capture { .. } | Command::CollectInCar) {
            continue;
        }
        if matches!(command, Command::Owe) && is_done && life.intent.method.is_in_car() {
            continue;
        }
        if life.know(command) {
            break;
        }
    }
    let above = life
        .intent
        .state
        .taken()
        .map(|taken| charge.amount.minor - taken.captured.minor);
    if let Some(above) = above.filter(|above| *above > 0 && !was_terminal) {
        life.add(AdditionalCharge {
            id: Uuid::from_u128(5_000 + count as u128).into(),
            kind: AdditionalChargeKind::Remainder,
            amount: usd(above),
            answer: AnswerState::Awaited,
            created_at: at(),
        });
    }
}

#[test]
fn every_sequence_of_events_leaves_each_cent_in_the_right_account() {
    let definition = Definition::connect();
    let methods = vec![
        Method::Card,
        Method::Card,
        Method::Cash,
        Method::Terminal,
        Method::Account,
    ];
    proptest!(|(method in prop::sample::select(methods), amount in 1_i64..3_000, turns in prop::collection::vec(turns(), 1..40))| {
        let mut life = Life::begin(method, amount);
        let mut rows = Vec::new();
        let mut found = Vec::new();
        for (count, turn) in turns.into_iter().enumerate() {
            take(&mut life, turn.clone(), count);
            rows.push(IntentRows::new(&life, count));
            found.push((life.balances(), turn, life.intent.state.clone()));
        }
        for ((balances, turn, state), expected) in found.into_iter().zip(definition.balances(&rows)) {
            prop_assert_eq!(balances, expected, "after {:?} in {:?}", turn, state);
        }
    });
}

proptest! {
    #[test]
    fn drivers_are_debited_only_for_payouts_that_the_bank_made(
        owed in prop::collection::hash_map(1_u128..200, 1_i64..9_000, 1..40), fails in prop::collection::vec(any::<bool>(), 40),
    ) {
        let mut book = LedgerState::default();
        let rider = Account::Rider(RiderId::from(Uuid::from_u128(1)));
        let who = |id: u128| DriverId::from(Uuid::from_u128(id));
        for (id, minor) in &owed {
            let movement = Movement { debit: rider, credit: Account::Driver(who(*id)), amount: usd(*minor) };
            let earned = Transfer { id: TransferId::from(Uuid::from_u128(*id)), action: Action::Post(movement),
                code: TransferPurpose::DriverShare, reference: Uuid::from_u128(*id), at: at() };
            prop_assert_eq!(book.submit(&[earned]), Ok(SubmitStatus::Applied));
        }
        let batch = PayoutId::from(Uuid::from_u128(77));
        let lines = lines(owed.iter().map(|(id, minor)| (who(*id), usd(*minor))), 1);
        for line in &lines {
            prop_assert_eq!(book.submit(&[payout(batch, line, at())]), Ok(SubmitStatus::Applied));
            let totals = book.totals((Account::Driver(line.driver), Currency::Usd));
            prop_assert_eq!(totals.net(), totals.debits_pending, "all of it is set aside");
        }
        let mut paid_minor = 0;
        for (line, fail) in lines.iter().zip(&fails) {
            prop_assert_eq!(&line.state, &LineState::Pending);
            prop_assert_eq!(book.submit(&[paid(batch, line, !fail, at())]), Ok(SubmitStatus::Applied));
            paid_minor += if *fail { 0 } else { line.amount.minor };
        }
        if paid_minor > 0 {
            prop_assert_eq!(book.submit(&[sent(batch, usd(paid_minor), at())]), Ok(SubmitStatus::Applied));
        }
        let net = |account| book.totals((account, Currency::Usd)).net();
        prop_assert_eq!(net(Account::Bank), paid_minor);
        prop_assert_eq!(net(Account::Payouts), 0);
        for (line, fail) in lines.iter().zip(&fails) {
            prop_assert_eq!(net(Account::Driver(line.driver)), if *fail { line.amount.minor } else { 0 });
        }
        prop_assert_eq!(book.accounts().map(|(_, totals)| totals.net()).sum::<i64>(), 0);
    }
}
