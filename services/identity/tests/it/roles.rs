//! The roles of operators: from the invitation or the provider of the single sign-on into their
//! tokens.

use hexcab_proto::identity::v1::{
    CreateApiKeyRequest, FindApiKeyRequest, InviteOperatorRequest, ListOperatorsRequest, Operator,
    OperatorRole, RemoveOperatorRequest, SetOperatorRoleRequest,
    api_key_service_client::ApiKeyServiceClient, operator_service_client::OperatorServiceClient,
};
use serde_json::json;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    office::{ANA, Office, invitation},
    single_sign_on::Company,
    test_service::refusal,
};

const BO: &str = "bo@example.com";

fn last_administrator() -> (String, Code) {
    ("LAST_ADMINISTRATOR".to_owned(), Code::FailedPrecondition)
}

impl Office {
    /// Invites somebody in a role, sets up their account, and returns their name.
    pub async fn add(&mut self, email: &str, role: OperatorRole) -> String {
        let request = InviteOperatorRequest {
            role: role.into(),
            ..invitation(email)
        };
        let invited = self.client.invite_operator(request).await.unwrap();
        let enrolment = self.enrolment(&invited.into_inner().link_secret);
        self.set_up(enrolment).await.unwrap().operator
    }

    pub async fn set_role(
        &mut self,
        operator: &str,
        role: OperatorRole,
    ) -> Result<Operator, Status> {
        let request = SetOperatorRoleRequest {
            request_id: Uuid::new_v4().to_string(),
            operator: operator.to_owned(),
            role: role.into(),
        };
        let changed = self.client.set_operator_role(request).await?;
        Ok(changed.into_inner().operator.unwrap())
    }

    pub async fn remove(&mut self, operator: &str) -> Result<(), Status> {
        let request = RemoveOperatorRequest {
            request_id: Uuid::new_v4().to_string(),
            operator: operator.to_owned(),
        };
        self.client.remove_operator(request).await.map(|_| ())
    }

    async fn roles(&mut self) -> Vec<(String, OperatorRole)> {
        let request = ListOperatorsRequest::default();
        let listed = self.client.list_operators(request).await.unwrap();
        let mut roles: Vec<_> = listed
            .into_inner()
            .operators
            .into_iter()
            .map(|operator| (operator.email.clone(), operator.role()))
            .collect();
        roles.sort_by(|a, b| a.0.cmp(&b.0));
        roles
    }
}

#[tokio::test]
async fn the_token_of_an_operator_names_their_role() {
    let mut office = Office::start().await;
    let (_, ana) = office.add_ana().await;
    let verify = |office: &Office, token: &str| {
        let claims = office.service.verifier.verify_user(token);
        claims.unwrap().sub
    };
    let token = ana.tokens.unwrap();
    let name = format!("roles/administrator/{}", ana.operator);
    assert_eq!(verify(&office, &token.access_token), name);

    let request = InviteOperatorRequest {
        role: OperatorRole::Dispatcher.into(),
        ..invitation(BO)
    };
    let link = office.client.invite_operator(request).await.unwrap();
    let enrolment = office.enrolment(&link.into_inner().link_secret);
    let bo = office.set_up(enrolment).await.unwrap();
    let tokens = bo.tokens.unwrap();
    let name = format!("roles/dispatcher/{}", bo.operator);
    assert_eq!(verify(&office, &tokens.access_token), name);

    // A new link for a lost phone gives them no other rights.
    let link = office.invite(BO).await.unwrap();
    let enrolment = office.enrolment(&link);
    let bo = office.set_up(enrolment).await.unwrap();
    let tokens = bo.tokens.unwrap();
    assert_eq!(verify(&office, &tokens.access_token), name);

    let changed = office.set_role(&bo.operator, OperatorRole::Viewer).await;
    assert_eq!(changed.unwrap().role(), OperatorRole::Viewer);
    let tokens = office.service.refresh(&tokens.refresh_token).await.unwrap();
    let name = format!("roles/viewer/{}", bo.operator);
    assert_eq!(verify(&office, &tokens.access_token), name);
}

#[tokio::test]
async fn one_administrator_always_remains() {
    let mut office = Office::start().await;
    let (_, ana) = office.add_ana().await;
    let bo = office.add(BO, OperatorRole::Accountant).await;
    let changed = office.set_role(&ana.operator, OperatorRole::Viewer).await;
    assert_eq!(refusal(changed), last_administrator());
    assert_eq!(
        refusal(office.remove(&ana.operator).await),
        last_administrator()
    );
    let expected = [
        (ANA.to_owned(), OperatorRole::Administrator),
        (BO.to_owned(), OperatorRole::Accountant),
    ];
    assert_eq!(office.roles().await, expected);

    office
        .set_role(&bo, OperatorRole::Administrator)
        .await
        .unwrap();
    office.remove(&ana.operator).await.unwrap();
    let missing = office.set_role(&ana.operator, OperatorRole::Viewer).await;
    assert_eq!(
        refusal(missing),
        ("OPERATOR_NOT_FOUND".to_owned(), Code::NotFound)
    );
    // Whoever is alone can leave, and the next operator gets a link from the command line.
    office.remove(&bo).await.unwrap();
    assert_eq!(office.roles().await, []);
}

#[tokio::test]
async fn the_provider_of_the_single_sign_on_can_decide_about_roles() {
    let mut company = Company::with(|config| {
        config.domain = "example.com".into();
        config.domain_role = None;
        config.role_claim = "roles".into();
    })
    .await;
    let ana = |roles| json!({"email": ANA, "email_verified": true, "roles": roles});
    let no_role = ("OPERATOR_ROLE_MISSING".to_owned(), Code::PermissionDenied);
    assert_eq!(
        refusal(company.sign_in(ana(json!(["cook"]))).await),
        no_role
    );
    for (roles, expected) in [
        (json!(["viewer", "Dispatcher"]), OperatorRole::Dispatcher),
        (json!("accountant"), OperatorRole::Accountant),
        (json!(["administrator"]), OperatorRole::Administrator),
    ] {
        company.sign_in(ana(roles)).await.unwrap();
        assert_eq!(company.office.roles().await, [(ANA.to_owned(), expected)]);
    }
    assert_eq!(refusal(company.sign_in(ana(json!(null))).await), no_role);
}

#[tokio::test]
async fn colleagues_who_need_no_invitation_get_the_role_of_the_settings() {
    let mut company = Company::with(|config| {
        config.domain = "example.com".into();
        config.domain_role = Some(hexcab_types::OperatorRole::Viewer);
    })
    .await;
    let ana = json!({"email": ANA, "email_verified": true});
    company.sign_in(ana).await.unwrap();
    let expected = [(ANA.to_owned(), OperatorRole::Viewer)];
    assert_eq!(company.office.roles().await, expected);
}

#[tokio::test]
async fn only_a_new_operator_needs_a_role_in_their_invitation() {
    let mut office = Office::start().await;
    let without_role = |email| InviteOperatorRequest {
        role: OperatorRole::Unspecified.into(),
        ..invitation(email)
    };
    let invalid = ("FIELD_INVALID".to_owned(), Code::InvalidArgument);
    assert_eq!(
        refusal(office.client.invite_operator(without_role(BO)).await),
        invalid
    );
    office
        .client
        .invite_operator(without_role(""))
        .await
        .unwrap();

    let bo = office.add(BO, OperatorRole::Viewer).await;
    office
        .client
        .invite_operator(without_role(BO))
        .await
        .unwrap();
    office.remove(&bo).await.unwrap();
    assert_eq!(
        refusal(office.client.invite_operator(without_role(BO)).await),
        invalid
    );
}

#[tokio::test]
async fn keys_and_invitations_end_with_the_role_of_their_administrator() {
    let mut office = Office::start().await;
    let mut keys = ApiKeyServiceClient::new(office.service.channel.clone());
    let mut grants = Vec::new();
    for email in [ANA, BO, "cy@example.com"] {
        let operator = office.add(email, OperatorRole::Administrator).await;
        let key = CreateApiKeyRequest {
            request_id: Uuid::new_v4().to_string(),
            created_by: operator.clone(),
            title: "accounting".to_owned(),
            scopes: vec!["payments:read".to_owned()],
            ..CreateApiKeyRequest::default()
        };
        let link = InviteOperatorRequest {
            invited_by: operator.clone(),
            ..invitation(&format!("friend.of.{email}"))
        };
        let secret = keys.create_api_key(key).await.unwrap().into_inner().secret;
        let link = office
            .client
            .invite_operator(link)
            .await
            .unwrap()
            .into_inner()
            .link_secret;
        grants.push((operator, secret, link));
    }
    office
        .set_role(&grants[0].0, OperatorRole::Administrator)
        .await
        .unwrap();
    office
        .set_role(&grants[1].0, OperatorRole::Accountant)
        .await
        .unwrap();
    office.remove(&grants[2].0).await.unwrap();
    for ((_, secret, link), works) in grants.into_iter().zip([true, false, false]) {
        assert_eq!(
            keys.find_api_key(FindApiKeyRequest { secret })
                .await
                .is_ok(),
            works
        );
        assert_eq!(office.open(&link).await.is_ok(), works);
    }
}

#[tokio::test]
async fn a_domain_without_a_role_stops_the_start() {
    let company = Company::with(|config| config.domain = "example.com".into()).await;
    let service = &company.office.service;
    let mut config = service.config.clone();
    config.single_sign_on.domain_role = None;
    let refused = hexcab_identity::app::build(config, service.clock.clone()).await;
    let error = format!("{:#}", refused.err().unwrap());
    assert!(error.contains("set domain_role"), "{error}");
}

#[tokio::test]
async fn administrators_whom_nobody_has_named_get_the_role_of_their_domain() {
    const MIGRATION: &str = include_str!("../../migrations/0401_named_roles.sql");
    const CY: &str = "cy@example.com";
    for (invited, expected) in [
        // Somebody must be able to manage the others.
        (
            None,
            [
                OperatorRole::Administrator,
                OperatorRole::Viewer,
                OperatorRole::Viewer,
            ],
        ),
        (
            Some(BO),
            [
                OperatorRole::Viewer,
                OperatorRole::Administrator,
                OperatorRole::Viewer,
            ],
        ),
    ] {
        let mut company = Company::with(|config| config.domain = "example.com".into()).await;
        if let Some(email) = invited {
            company.office.invite(email).await.unwrap();
        }
        for email in [ANA, BO, CY] {
            let user = json!({"sub": email, "email": email, "email_verified": true});
            company.sign_in(user).await.unwrap();
            company.office.service.pass(1);
        }
        let office = &mut company.office;
        let marking = &MIGRATION[MIGRATION.find("UPDATE operators o").unwrap()..];
        let pg = office.service.db.connect().await;
        sqlx::raw_sql(marking).execute(pg.pool()).await.unwrap();
        office.service.config.single_sign_on.domain_role = Some(hexcab_types::OperatorRole::Viewer);
        office.service.restart().await;
        office.client = OperatorServiceClient::new(office.service.channel.clone());
        let roles: Vec<_> = office
            .roles()
            .await
            .into_iter()
            .map(|(_, role)| role)
            .collect();
        assert_eq!(roles, expected, "{invited:?}");
    }
}
