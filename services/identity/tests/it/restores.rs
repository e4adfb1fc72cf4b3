//! What a restore has paused does not work, and what it has found withdrawn is withdrawn at the start.

use hexcab_proto::identity::v1::{
    DriverState, GetContactRequest, GetDriverRequest, contact_service_client::ContactServiceClient,
    driver_service_client::DriverServiceClient,
};
use sqlx::AssertSqlSafe;
use tonic::Code;

use crate::{
    drivers::{Fleet, application, approval},
    office::Office,
    test_service::{PHONE, TestService, refusal},
};

impl TestService {
    /// Pauses the ids of a query instead of all others, as `hexcab restore` does.
    pub async fn pause(&self, ids: &str) {
        let pause = format!("DELETE FROM paused_access; INSERT INTO paused_access {ids}");
        let pg = self.db.connect().await;
        let statements = sqlx::raw_sql(AssertSqlSafe(pause));
        statements.execute(pg.pool()).await.unwrap();
    }

    pub async fn resume(&self) {
        self.pause("SELECT gen_random_uuid()").await;
    }
}

#[tokio::test]
async fn a_paused_operator_gets_no_session() {
    let mut office = Office::start().await;
    let (link, ana) = office.add_ana().await;
    office
        .service
        .pause("SELECT account_id FROM operators")
        .await;
    let login = office.login(&link);
    let paused = ("ACCESS_PAUSED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(office.sign_in(login).await), paused);
    assert_eq!(office.service.sessions(&ana.operator).await.len(), 1);

    office.service.resume().await;
    office.next_code();
    let login = office.login(&link);
    office.sign_in(login).await.unwrap();
}

#[tokio::test]
async fn a_suspension_an_erasure_and_a_change_of_number_are_repeated_at_the_start() {
    let mut fleet = Fleet::start().await;
    let driver = fleet.sign_in(PHONE).await;
    fleet.submit(application(&driver)).await.unwrap();
    fleet.approve(approval(&driver)).await.unwrap();
    let mut service = fleet.service;
    let erased = service.sign_in("+14155550101").await.account;
    let moved = service.sign_in("+14155550102").await.account;
    let pg = service.db.connect().await;
    sqlx::query(
        "INSERT INTO restored_withdrawals SELECT account_id, kind, role, 'no insurance' FROM accounts
         JOIN unnest($1::text[], '{SUSPENSION,ERASURE,PHONE}'::text[]) AS w (name, kind) ON name LIKE '%/' || account_id",
    )
    .bind([driver.as_str(), &erased, &moved])
    .execute(pg.pool())
    .await
    .unwrap();
    service.restart().await;

    let mut drivers = DriverServiceClient::new(service.channel.clone());
    let found = drivers.get_driver(GetDriverRequest { name: driver }).await;
    let state = found.unwrap().into_inner().driver.unwrap().state();
    assert_eq!(state, DriverState::Suspended);
    let mut contacts = ContactServiceClient::new(service.channel.clone());
    let found = contacts.get_contact(GetContactRequest { account: erased });
    assert_eq!(refusal(found.await).0, "CONTACT_NOT_FOUND");
    assert_ne!(service.sign_in("+14155550102").await.account, moved);
    let (left, events): (i64, i64) = sqlx::query_as(
        "SELECT (SELECT count(*) FROM restored_withdrawals), (SELECT count(*) FROM outbox WHERE outbox::text LIKE '%AccountErased%')",
    )
    .fetch_one(pg.pool())
    .await
    .unwrap();
    assert_eq!((left, events), (0, 1));
}
