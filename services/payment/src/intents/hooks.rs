//! What other capabilities may use of the intents' store.

pub(crate) use super::store::{
    ProcessorReports,
    adopted_refunds::ForeignRefund,
    charges_and_refunds::{AnswerTarget, DisputeRow, RefundRow, save_answer},
    disputes::DisputeEffect,
    due::IS_RECORDED,
    intents::fetch as fetch_intent,
};
