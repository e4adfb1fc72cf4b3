//! Runs pgbench, which writes the same rows as a sign-in: each by itself, in three transactions.
//! Its database does not count the codes, so no sign-in waits for another one.

use hexcab_bench::{Speed, pgbench::Script};
use sqlx::{Connection as _, PgConnection};

use super::{CONNECTIONS, PEOPLE, stack::Stack};

const DATABASE: &str = "pgbench";

const SCRIPT: &str = "\
\\set person random(0, :people - 1)
SELECT account_id, phone FROM bench_people WHERE person = :person \\gset
INSERT INTO codes (code_id, request_id, role, phone, prefix, address, code_hash, create_time, expire_time) VALUES (gen_random_uuid(), gen_random_uuid(), 'RIDER', :phone, left(:phone, 5), '192.0.2.1', sha256('x'), now(), now() + interval '5 minutes') RETURNING code_id \\gset
UPDATE codes SET sent = true WHERE code_id = :code_id::uuid;
BEGIN;
SELECT code_id, code_hash, tries, sign_in_id, session_id FROM codes WHERE phone = :phone AND role = 'RIDER' AND expire_time > now();
INSERT INTO sessions (session_id, account_id, device, generation, create_time, refresh_time, expire_time) VALUES (gen_random_uuid(), :account_id::uuid, 'Pixel 9', 1, now(), now(), now() + interval '60 days') RETURNING session_id \\gset
UPDATE codes SET sign_in_id = gen_random_uuid(), session_id = :session_id::uuid WHERE code_id = :code_id::uuid;
COMMIT;
";

pub async fn prepare(stack: &Stack) -> anyhow::Result<()> {
    stack.create_database(DATABASE).await?;
    let mut database = PgConnection::connect(&stack.server.url(DATABASE)).await?;
    sqlx::raw_sql(
        "DROP TRIGGER codes_added_are_counted ON codes;
         CREATE TABLE bench_people AS
             SELECT row_number() OVER () - 1 AS person, account_id, phone FROM accounts;
         CREATE UNIQUE INDEX ON bench_people (person);
         ANALYZE bench_people",
    )
    .execute(&mut database)
    .await?;
    Ok(())
}

/// Writes sign-ins for some seconds.
pub async fn run(stack: &Stack, seconds: u64) -> anyhow::Result<Speed> {
    let script = Script {
        text: SCRIPT,
        database: DATABASE,
        connections: CONNECTIONS,
        people: PEOPLE as u128,
    };
    script.run(&stack.server, seconds).await
}
