//! The database refuses invalid rows even if the code does not.

mod drivers;
mod operators;
mod passkeys;

use hexcab_identity::database::DATABASE;
use hexcab_pg::{Pg, PgError};
use hexcab_phone::Phone;
use hexcab_testkit::TestDb;

use crate::test_service::{PHONE, TestService};

pub async fn refused_by(pg: &Pg, sql: &'static str) -> String {
    let error = sqlx::query(sql)
        .execute(pg.pool())
        .await
        .map_err(PgError::from)
        .expect_err(sql);
    error.constraint().unwrap_or_default().to_owned()
}

#[tokio::test]
async fn a_phone_has_one_account_in_each_role() {
    let mut service = TestService::start().await;
    service.sign_in(PHONE).await;
    let pg = service.db.connect().await;
    let again =
        "INSERT INTO accounts SELECT gen_random_uuid(), role, phone, create_time FROM accounts";
    assert_eq!(refused_by(&pg, again).await, "accounts_phone_once");
}

#[tokio::test]
async fn the_database_accepts_the_same_phone_numbers_as_the_service() {
    let pg = TestDb::create("identity").await.connect().await;
    DATABASE.migrate(&pg).await.unwrap();
    for (phone, is_valid) in [
        ("+1234567", true),
        ("+123456789012345", true),
        ("+123456", false),
        ("+1234567890123456", false),
        ("+0234567890", false),
    ] {
        assert_eq!(phone.parse::<Phone>().is_ok(), is_valid, "{phone}");
        let inserted =
            sqlx::query("INSERT INTO accounts VALUES (gen_random_uuid(), 'RIDER', $1, now())")
                .bind(phone)
                .execute(pg.pool())
                .await;
        let refused = inserted.map_err(PgError::from).err();
        let constraint = refused.as_ref().and_then(PgError::constraint);
        let expected = (!is_valid).then_some("accounts_phone_is_e164");
        assert_eq!(constraint, expected, "{phone}");
    }
}

#[tokio::test]
async fn a_code_is_used_once_and_not_after_five_wrong_ones() {
    let mut service = TestService::start().await;
    service.code(PHONE).await;
    let pg = service.db.connect().await;
    for (sql, guard) in [
        ("UPDATE codes SET tries = 6", "codes_tries_within_limit"),
        (
            "UPDATE codes SET session_id = gen_random_uuid()",
            "codes_used_by_a_request",
        ),
        (
            "UPDATE codes SET tries = 5, sign_in_id = gen_random_uuid(), session_id = gen_random_uuid()",
            "codes_not_used_after_the_last_try",
        ),
    ] {
        assert_eq!(refused_by(&pg, sql).await, guard);
    }
    service.sign_in(PHONE).await;
    for again in [
        "UPDATE codes SET session_id = gen_random_uuid()",
        "UPDATE codes SET sign_in_id = NULL, session_id = NULL",
    ] {
        assert_eq!(refused_by(&pg, again).await, "codes_used_once");
    }
}

#[tokio::test]
async fn a_session_has_an_account_and_its_generation_grows() {
    let mut service = TestService::start().await;
    service.sign_in(PHONE).await;
    let pg = service.db.connect().await;
    for (sql, guard) in [
        (
            "UPDATE sessions SET generation = generation",
            "sessions_generation_grows",
        ),
        (
            "UPDATE sessions SET generation = 2, account_id = gen_random_uuid()",
            "sessions_account_known",
        ),
    ] {
        assert_eq!(refused_by(&pg, sql).await, guard);
    }
}
