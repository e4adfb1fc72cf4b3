"""Prints the events of one ride: python events.py BROKERS TRIP_ID"""

import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, TopicPartition

from hexcab.payment.v1.payment_events_pb2 import PaymentEvent
from hexcab.trip.v1.trip_events_pb2 import TripEvent
from hexcab.trip.v1.trip_pb2 import State

VALUES = {"hexcab.trip.v1": TripEvent, "hexcab.payment.v1": PaymentEvent}


def print_events(brokers: str, trip_id: str) -> None:
    consumer = Consumer({"bootstrap.servers": brokers, "group.id": "example", "enable.auto.commit": False, "enable.partition.eof": True})
    topics = consumer.list_topics(timeout=30).topics
    unread = {(topic, partition) for topic in VALUES for partition in topics[topic].partitions}
    # A consumer that keeps running would call subscribe(), and commit its offsets.
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for topic, partition in unread])
    lines: dict[str, str] = {}
    while unread:
        record = consumer.poll()
        if record.error():
            if record.error().code() != KafkaError._PARTITION_EOF:
                raise KafkaException(record.error())
            unread.discard((record.topic(), record.partition()))
            continue
        headers = {name: value.decode() for name, value in record.headers()}
        event = VALUES[record.topic()].FromString(record.value())
        if event.trip == "trips/" + trip_id.removeprefix("trips/"):
            state = State.Name(event.after.state) if isinstance(event, TripEvent) else ""
            # An event can be delivered twice, with the same ce_id.
            lines[headers["ce_id"]] = f"{headers['ce_time'][:23]}  {event.version}  {headers['ce_type']}  {state}"
    consumer.close()
    print("\n".join(sorted(lines.values())))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    print_events(*sys.argv[1:])
