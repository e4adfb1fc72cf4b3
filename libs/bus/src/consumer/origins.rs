//! Remembers to which cluster the offset of each partition belongs, so that a consumer does not
//! begin in the middle of the log of a broker that has lost its data.
//!
//! librdkafka 2.12 continues at its old offset if the new log is already that long, until the group
//! assigns the partition again. The handler would get the end of a ride before its start.

use std::collections::HashMap;

use super::client::Partition;

/// The id of a Kafka cluster; none if its brokers do not report one.
pub type ClusterId = Option<String>;

#[derive(Default)]
pub struct Origins(HashMap<Partition, Origin>);

struct Origin {
    cluster: ClusterId,
    /// Whether a record has come from this cluster since the assignment and the last outage.
    is_confirmed: bool,
}

impl Origins {
    pub fn assigned(&mut self, partitions: &[Partition], cluster: &ClusterId) {
        for partition in partitions {
            let origin = Origin {
                cluster: cluster.clone(),
                is_confirmed: false,
            };
            self.0.insert(partition.clone(), origin);
        }
    }

    pub fn revoked(&mut self, partitions: &[Partition]) {
        self.0.retain(|key, _| !partitions.contains(key));
    }

    /// Every broker is down, so the next records may come from another cluster.
    pub fn on_broker_loss(&mut self) {
        for origin in self.0.values_mut() {
            origin.is_confirmed = false;
        }
    }

    /// Called for each record. Returns true once if another cluster answers than the one that the
    /// partition's offset belongs to.
    ///
    /// `current` is called only for the first record after an assignment or an outage, because
    /// rdkafka 0.40 leaks the memory of each id that it returns.
    pub fn has_changed(
        &mut self,
        partition: &Partition,
        current: impl FnOnce() -> ClusterId,
    ) -> bool {
        let Some(origin) = self.0.get_mut(partition).filter(|it| !it.is_confirmed) else {
            return false;
        };
        let before = std::mem::replace(&mut origin.cluster, current());
        origin.is_confirmed = true;
        before.is_some() && before != origin.cluster
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_partition_notices_another_cluster_once_and_only_after_an_outage() {
        let cluster = |id: &'static str| move || Some(id.to_owned());
        let partitions = [0, 1].map(|number| ("trip".to_owned(), number));
        let mut origins = Origins::default();
        origins.assigned(&partitions, &cluster("old")());
        assert!(!origins.has_changed(&partitions[0], cluster("old")));
        assert!(!origins.has_changed(&partitions[0], || panic!("it is known")));

        origins.on_broker_loss();
        assert!(!origins.has_changed(&partitions[0], cluster("old")));

        origins.on_broker_loss();
        for partition in &partitions {
            assert!(origins.has_changed(partition, cluster("new")));
            assert!(!origins.has_changed(partition, cluster("new")));
        }
    }
}
