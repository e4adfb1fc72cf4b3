//! Gateways learn of withdrawn access, and a driver's token carries their approval.

use hexcab_chassis::token::{DriverApproval, ExpiringDocument};
use hexcab_proto::identity::v1::{
    CreatePositionKeyRequest, DriverState, OperatorRole, Role, SignInRequest, WatchAccessRequest,
    WatchAccessResponse, access_service_client::AccessServiceClient,
    position_key_service_client::PositionKeyServiceClient,
};
use tonic::Streaming;

use crate::{
    drivers::{Fleet, application, approval, new_id, suspension},
    office::Office,
    test_service::{PHONE, TestService, code_request, sign_in_request},
};

struct Gateway(Streaming<WatchAccessResponse>);

impl Gateway {
    async fn connect(service: &TestService) -> Self {
        let mut client = AccessServiceClient::new(service.channel.clone());
        Self(
            client
                .watch_access(WatchAccessRequest {})
                .await
                .unwrap()
                .into_inner(),
        )
    }

    async fn learn(&mut self, is_reported: impl Fn(&WatchAccessResponse) -> bool) {
        let learning = async { while !is_reported(&self.0.message().await.unwrap().unwrap()) {} };
        tokio::time::timeout(hexcab_testkit::TEST_TIMEOUT, learning)
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn open_and_later_streams_report_a_new_role_and_a_removal() {
    let mut office = Office::start().await;
    office
        .add("bo@example.com", OperatorRole::Administrator)
        .await;
    let (_, ana) = office.add_ana().await;
    let mut open = Gateway::connect(&office.service).await;

    office
        .set_role(&ana.operator, OperatorRole::Viewer)
        .await
        .unwrap();
    let is_viewer = |changes: &WatchAccessResponse| {
        changes
            .operators
            .iter()
            .any(|it| it.name == ana.operator && it.role() == OperatorRole::Viewer)
    };
    open.learn(is_viewer).await;
    Gateway::connect(&office.service)
        .await
        .learn(is_viewer)
        .await;

    office.remove(&ana.operator).await.unwrap();
    let is_signed_out =
        |changes: &WatchAccessResponse| changes.ended_sessions.contains(&ana.session);
    open.learn(is_signed_out).await;
    drop(open);
    office.service.restart().await;
    Gateway::connect(&office.service)
        .await
        .learn(is_signed_out)
        .await;
}

#[tokio::test]
async fn a_new_number_and_signing_out_everywhere_revoke_position_keys() {
    let mut fleet = Fleet::start().await;
    let driver = fleet.sign_in(PHONE).await;
    let mut gateway = Gateway::connect(&fleet.service).await;
    let mut keys = PositionKeyServiceClient::new(fleet.service.channel.clone());
    let mut create_key = async || {
        let request = CreatePositionKeyRequest {
            request_id: new_id(),
            driver: driver.clone(),
            title: "Pixel 9".to_owned(),
            city: "sf".to_owned(),
            available: true,
        };
        keys.create_position_key(request)
            .await
            .unwrap()
            .into_inner()
            .key
            .unwrap()
            .name
    };

    let key = create_key().await;
    fleet.service.change_phone(&driver, "+14155550123").await;
    gateway
        .learn(|changes| changes.revoked_position_keys.contains(&key))
        .await;

    let key = create_key().await;
    fleet.service.end(&driver, "").await;
    gateway
        .learn(|changes| changes.revoked_position_keys.contains(&key))
        .await;
}

#[tokio::test]
async fn a_token_has_an_approval_only_while_its_driver_may_go_online() {
    let mut fleet = Fleet::start().await;
    let mut request = code_request(PHONE);
    request.role = Role::Driver.into();
    fleet.service.send_code(request).await.unwrap();
    let code = fleet.service.sms.messages().remove(0).code();
    let request = SignInRequest {
        role: Role::Driver.into(),
        ..sign_in_request(PHONE, &code)
    };
    let signed_in = fleet.service.enter(request).await.unwrap();
    let driver = signed_in.account;
    let mut refresh_token = signed_in.tokens.unwrap().refresh_token;
    let mut signed_approval = async |fleet: &mut Fleet| {
        let tokens = fleet.service.refresh(&refresh_token).await.unwrap();
        refresh_token = tokens.refresh_token;
        fleet
            .service
            .verifier
            .verify_user(&tokens.access_token)
            .unwrap()
            .approval
    };

    assert_eq!(signed_approval(&mut fleet).await, None);
    fleet.submit(application(&driver)).await.unwrap();
    assert_eq!(signed_approval(&mut fleet).await, None);
    let approved = fleet.approve(approval(&driver)).await.unwrap();
    let expected = DriverApproval {
        products: approved.vehicles[0].products.clone(),
        features: vec!["pets".to_owned(), "wheelchair".to_owned()],
        next_to_expire: Some(ExpiringDocument {
            kind: "driving_licence".to_owned(),
            expire_date: "2099-05-30".to_owned(),
        }),
    };
    assert_eq!(signed_approval(&mut fleet).await, Some(expected));

    let mut gateway = Gateway::connect(&fleet.service).await;
    fleet.suspend(suspension(&driver)).await.unwrap();
    assert_eq!(signed_approval(&mut fleet).await, None);
    gateway
        .learn(|changes| {
            changes
                .drivers
                .iter()
                .any(|it| it.name == driver && it.state() == DriverState::Suspended)
        })
        .await;
}
