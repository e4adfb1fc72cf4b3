//! Position keys write the position of one driver, are shown once, and work until somebody ends
//! them.

use std::time::Duration;

use hexcab_chassis::client::Channel;
use hexcab_identity::database::Database;
use hexcab_proto::identity::v1::{
    CreatePositionKeyRequest, EndPositionKeyRequest, FindPositionKeyRequest,
    ListPositionKeysRequest, PositionKey, SetPositionKeysAvailableRequest,
    position_key_service_client::PositionKeyServiceClient,
    privacy_service_client::PrivacyServiceClient,
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::Fleet,
    guards::refused_by,
    privacy::export_request,
    test_service::{PHONE, erase_request, refusal},
};

struct Keys(PositionKeyServiceClient<Channel>);

fn new_key(driver: &str) -> CreatePositionKeyRequest {
    CreatePositionKeyRequest {
        request_id: Uuid::new_v4().to_string(),
        driver: driver.to_owned(),
        title: "Pixel 9".to_owned(),
        city: "sf".to_owned(),
        available: true,
    }
}

impl Keys {
    fn new(fleet: &Fleet) -> Self {
        let channel = fleet.service.channel.clone();
        Self(PositionKeyServiceClient::new(channel))
    }

    async fn create(
        &mut self,
        request: CreatePositionKeyRequest,
    ) -> Result<(PositionKey, String), Status> {
        let created = self.0.create_position_key(request).await?.into_inner();
        Ok((created.key.unwrap(), created.secret))
    }

    async fn find(&mut self, secret: &str) -> Result<PositionKey, Status> {
        let secret = secret.to_owned();
        Ok(self
            .0
            .find_position_key(FindPositionKeyRequest { secret })
            .await?
            .into_inner()
            .key
            .unwrap())
    }

    async fn end(&mut self, driver: &str, key: &str) -> Result<(), Status> {
        let request = EndPositionKeyRequest {
            request_id: Uuid::new_v4().to_string(),
            driver: driver.to_owned(),
            key: key.to_owned(),
        };
        self.0.end_position_key(request).await.map(|_| ())
    }

    async fn list(&mut self, driver: &str) -> Vec<PositionKey> {
        let driver = driver.to_owned();
        self.0
            .list_position_keys(ListPositionKeysRequest { driver })
            .await
            .unwrap()
            .into_inner()
            .keys
    }
}

fn key_invalid() -> (String, Code) {
    ("KEY_INVALID".to_owned(), Code::Unauthenticated)
}

#[tokio::test]
async fn a_key_belongs_to_one_driver_until_it_is_ended() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let ben = fleet.sign_in("+14155550101").await;
    let mut keys = Keys::new(&fleet);
    let (key, secret) = keys.create(new_key(&ana)).await.unwrap();
    assert_eq!((secret.len(), &*key.driver, &*key.city), (30, &*ana, "sf"));
    assert_eq!(keys.find(&secret.to_uppercase()).await.unwrap(), key);
    let listed = keys.list(&ana).await;
    assert_eq!((listed.len(), &listed[0].name), (1, &key.name));
    assert!(listed[0].last_use_time.is_some());
    assert_eq!(keys.list(&ben).await, []);

    let not_found = ("POSITION_KEY_NOT_FOUND".to_owned(), Code::NotFound);
    let foreign = refusal(keys.end(&ben, &key.name).await);
    assert_eq!(foreign, not_found);
    keys.find(&secret).await.unwrap();
    for driver in [&*ana, &*ana, ""] {
        keys.end(driver, &key.name).await.unwrap();
        assert_eq!(refusal(keys.find(&secret).await), key_invalid());
    }
    assert_eq!(keys.list(&ana).await, []);

    let pg = fleet.service.db.connect().await;
    let now = fleet.service.clock.now();
    let store = Database::new(pg.clone());
    for (hours, left) in [(23, 1), (25, 0)] {
        let later = now + Duration::from_secs(hours * 3_600);
        store.delete_expired(later).await.unwrap();
        let rows = sqlx::query_scalar("SELECT count(*) FROM position_keys");
        let rows: i64 = rows.fetch_one(pg.pool()).await.unwrap();
        assert_eq!(rows, left, "{hours} hours after the end");
    }
}

#[tokio::test]
async fn a_driver_goes_offline_with_all_their_keys() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let ben = fleet.sign_in("+14155550101").await;
    let mut keys = Keys::new(&fleet);
    let mut secrets = Vec::new();
    for driver in [&ana, &ana, &ben] {
        secrets.push(keys.create(new_key(driver)).await.unwrap().1);
    }
    let offline = SetPositionKeysAvailableRequest {
        request_id: Uuid::new_v4().to_string(),
        driver: ana,
        available: false,
    };
    keys.0.set_position_keys_available(offline).await.unwrap();
    for (secret, available) in secrets.iter().zip([false, false, true]) {
        assert_eq!(keys.find(secret).await.unwrap().available, available);
    }
}

#[tokio::test]
async fn a_repeated_request_replaces_the_secret_of_an_unused_key() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let mut keys = Keys::new(&fleet);
    let request = new_key(&ana);
    let (key, lost) = keys.create(request.clone()).await.unwrap();
    let (again, secret) = keys.create(request.clone()).await.unwrap();
    assert_eq!(key, again);
    assert_eq!(refusal(keys.find(&lost).await), key_invalid());
    keys.find(&secret).await.unwrap();
    let reused = ("REQUEST_ID_REUSED".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(keys.create(request).await), reused);
}

#[tokio::test]
async fn only_drivers_with_an_account_get_up_to_ten_keys() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let mut keys = Keys::new(&fleet);
    let stranger = new_key(&format!("drivers/{}", Uuid::new_v4()));
    let unknown = ("DRIVER_NOT_FOUND".to_owned(), Code::NotFound);
    assert_eq!(refusal(keys.create(stranger).await), unknown);
    let without_title = CreatePositionKeyRequest {
        title: " ".to_owned(),
        ..new_key(&ana)
    };
    let invalid = ("FIELD_INVALID".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(keys.create(without_title).await), invalid);
    for _ in 0..10 {
        keys.create(new_key(&ana)).await.unwrap();
    }
    let limited = ("POSITION_KEYS_LIMITED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(keys.create(new_key(&ana)).await), limited);
    let first = keys.list(&ana).await[0].name.clone();
    keys.end(&ana, &first).await.unwrap();
    keys.create(new_key(&ana)).await.unwrap();
}

#[tokio::test]
async fn keys_are_exported_and_erased_with_the_account() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let mut keys = Keys::new(&fleet);
    let (_, secret) = keys.create(new_key(&ana)).await.unwrap();
    let mut privacy = PrivacyServiceClient::new(fleet.service.channel.clone());
    let export = export_request(&ana);
    let exported = privacy.export_account(export).await.unwrap().into_inner();
    assert_eq!(exported.position_keys[0].title, "Pixel 9");
    privacy.erase_account(erase_request(&ana)).await.unwrap();
    assert_eq!(refusal(keys.find(&secret).await), key_invalid());
}

#[tokio::test]
async fn the_database_refuses_invalid_keys() {
    let mut fleet = Fleet::start().await;
    let ana = fleet.sign_in(PHONE).await;
    let mut keys = Keys::new(&fleet);
    let (key, _) = keys.create(new_key(&ana)).await.unwrap();
    let pg = fleet.service.db.connect().await;
    for (sql, guard) in [
        (
            "INSERT INTO position_keys SELECT gen_random_uuid(), gen_random_uuid(), account_id, title, city, available, \
             secret_hash, create_time FROM position_keys",
            "position_keys_secret_once",
        ),
        (
            "INSERT INTO position_keys SELECT gen_random_uuid(), request_id, account_id, title, city, available, '\\x07', \
             create_time FROM position_keys",
            "position_keys_request_once",
        ),
        (
            "UPDATE position_keys SET account_id = gen_random_uuid()",
            "position_keys_driver_known",
        ),
    ] {
        assert_eq!(refused_by(&pg, sql).await, guard);
    }
    keys.end(&ana, &key.name).await.unwrap();
    let again = "UPDATE position_keys SET end_time = NULL";
    assert_eq!(refused_by(&pg, again).await, "position_keys_end_for_ever");
}

#[tokio::test]
async fn a_position_key_does_not_work_while_a_restore_has_paused_it() {
    let mut fleet = Fleet::start().await;
    let driver = fleet.sign_in(PHONE).await;
    let mut keys = Keys::new(&fleet);
    let (_, secret) = keys.create(new_key(&driver)).await.unwrap();
    fleet
        .service
        .pause("SELECT key_id FROM position_keys")
        .await;
    keys.find(&secret).await.unwrap_err();
    fleet.service.resume().await;
    keys.find(&secret).await.unwrap();
}
