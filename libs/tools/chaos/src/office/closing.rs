//! Looks for the office's work that a fault has left half done, and ends its open rides.

use std::time::{Duration, Instant};

use super::{Office, OfficeReport, PAUSE, dispatching::note, path};

const HALF_DONE: &str = "
    SELECT format('a change has reached only some rides of the series %s', series) AS problem
    FROM trips WHERE series IS NOT NULL GROUP BY series HAVING count(DISTINCT version) > 1
    UNION ALL
    SELECT format('the decision on the dispute %s was not finished', id) FROM trip_objections WHERE claim IS NOT NULL
    UNION ALL
    SELECT format('the handover %s was not accepted', id) FROM handovers WHERE state = 'OPEN'";
const ANSWERS: &str = "SELECT answer AS text FROM trip_objections WHERE decided_at IS NOT NULL";
const SENT_ANSWERS: &str = "SELECT text FROM messages WHERE kind = 'OPERATOR_MESSAGE'";
const OPEN_TRIPS: &str = "SELECT id FROM trips WHERE booked_by IS NOT NULL AND ended_at IS NULL";

impl Office {
    /// Call it after the last fault. The platform gets this much time to finish what it has begun.
    ///
    /// # Errors
    /// Fails when a database cannot be read.
    pub async fn close(&self, timeout: Duration) -> anyhow::Result<OfficeReport> {
        let deadline = Instant::now() + timeout;
        let mut problems = self.half_done().await?;
        while !problems.is_empty() && Instant::now() < deadline {
            tokio::time::sleep(PAUSE).await;
            problems = self.half_done().await?;
        }
        for trip in self.rows("trip", OPEN_TRIPS).await? {
            self.patient
                .post("end", &path("trips", &trip, "end"), note())
                .await;
        }
        let mut report = self.report.lock().clone();
        report.problems.extend(problems);
        Ok(report)
    }

    async fn half_done(&self) -> anyhow::Result<Vec<String>> {
        let rows = self.rows("trip", HALF_DONE).await?;
        let mut problems: Vec<String> = rows
            .iter()
            .filter_map(|row| Some(row["problem"].as_str()?.to_owned()))
            .collect();
        let sent = self.rows("notification", SENT_ANSWERS).await?;
        for answer in self.rows("trip", ANSWERS).await? {
            let times = sent.iter().filter(|message| **message == answer).count();
            if times != 1 {
                problems.push(format!(
                    "the answer to the dispute {} was sent {times} times",
                    answer["text"]
                ));
            }
        }
        Ok(problems)
    }
}
