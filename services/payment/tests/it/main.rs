//! Tests of the payment service with Postgres, the sandbox processor over HTTP, and a Kafka broker.

#![allow(deprecated, reason = "the tests use the released `Store`")]
#![allow(clippy::unwrap_used, reason = "this is a test, its helpers included")]

mod app;
mod books;
mod card_payments;
mod cards;
mod cash;
mod changed_prices;
mod commissions;
mod confirmations;
mod corrections;
mod crashes;
mod credit;
mod debt_refunds;
mod debts;
mod disputes;
mod driver_payments;
mod erasure;
mod events;
mod exchanges;
mod failed_captures;
mod faulty_processor;
mod group_commit;
mod guards;
mod invoice_cards;
mod invoices;
mod lost_answers;
mod lost_period;
mod metered;
mod migrate;
mod on_account;
mod payout_accounts;
mod payouts;
mod processor;
mod processor_balance;
mod pruning;
mod random_trips;
mod rate_limits;
mod receipts;
mod reconcile;
mod refunds;
mod rejected_requests;
mod restores;
mod returned_refunds;
mod ride_services;
mod rig;
mod small_amounts;
mod statements;
mod stripe_mock;
mod terminal;
mod tips;
mod waiting_fees;
mod webhooks;
