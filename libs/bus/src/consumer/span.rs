//! The span of a consumed event.

use tracing::Span;

use crate::Incoming;

/// Creates a consumer span as a child of the span that published the event, and links the two. An
/// event without a trace gets no span.
pub fn consume(consumer: &str, event: &Incoming) -> Span {
    let Some(traceparent) = &event.traceparent else {
        return Span::none();
    };
    let span = tracing::info_span!(
        parent: None,
        "bus.consume",
        otel.name = format!("process {}", event.topic),
        otel.kind = "consumer",
        messaging.system.name = "kafka",
        messaging.operation.name = "process",
        messaging.operation.type = "process",
        messaging.destination.name = event.topic,
        messaging.destination.partition.id = %event.partition,
        messaging.consumer.group.name = consumer,
        messaging.message.id = %event.id,
        kafka.offset = event.offset,
        // Deprecated names, which dashboards may still use.
        messaging.system = "kafka",
        messaging.kafka.offset = event.offset,
        hexcab.event = event.kind,
        hexcab.subject = event.subject,
    );
    hexcab_telemetry::set_parent(&span, traceparent);
    hexcab_telemetry::add_link(&span, traceparent);
    span
}
