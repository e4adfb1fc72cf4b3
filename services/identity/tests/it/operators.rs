//! Operators set up their account with a link, and sign in with a password and a code.

use hexcab_identity::operators::domain::operator_link::LINK_TTL;
use hexcab_proto::identity::v1::{
    InviteOperatorRequest, ListOperatorsRequest, RemoveOperatorRequest, SetUpOperatorRequest,
    SignInOperatorRequest,
};
use tonic::Code;
use uuid::Uuid;

use crate::{
    office::{ANA, Office, invitation},
    test_service::{refusal, session_ended},
};

fn refused(code: Code, reason: &str) -> (String, Code) {
    (reason.to_owned(), code)
}

fn link_invalid() -> (String, Code) {
    refused(Code::Unauthenticated, "LINK_INVALID")
}

fn wrong() -> (String, Code) {
    refused(Code::Unauthenticated, "PASSWORD_OR_CODE_WRONG")
}

#[tokio::test]
async fn the_first_operator_sets_up_an_account_and_signs_in() {
    let mut office = Office::start().await;
    let link = office.invite("").await.unwrap();
    let opened = office.open(&link).await.unwrap();
    assert_eq!(opened.email, "");
    assert!(opened.totp_uri.contains(&opened.totp_secret), "{opened:?}");
    let without_email = office.enrolment(&link);
    assert_eq!(
        refusal(office.set_up(without_email.clone()).await),
        refused(Code::InvalidArgument, "EMAIL_INVALID")
    );
    let enrolment = SetUpOperatorRequest {
        email: " Ana@Example.com".into(),
        ..without_email
    };
    let first = office.set_up(enrolment).await.unwrap();
    let access = first.tokens.unwrap().access_token;
    let claims = office.service.verifier.verify_user(&access).unwrap();
    assert_eq!(
        claims.sub,
        format!("roles/administrator/{}", first.operator)
    );

    assert_eq!(refusal(office.open(&link).await), link_invalid());
    let again = office.enrolment(&link);
    assert_eq!(refusal(office.set_up(again).await), link_invalid());
    let exists = refused(Code::FailedPrecondition, "OPERATOR_EXISTS");
    assert_eq!(refusal(office.invite("").await), exists);

    let login = office.login(&link);
    assert_eq!(refusal(office.sign_in(login).await), wrong(), "used code");
    office.next_code();
    let login = office.login(&link);
    let signed_in = office.sign_in(login).await.unwrap();
    assert_eq!(signed_in.operator, first.operator);
    let sessions = office.service.sessions(&first.operator).await;
    let devices: Vec<&str> = sessions.iter().map(|one| one.device.as_str()).collect();
    assert_eq!(devices, ["Chrome", "Firefox"]);
}

#[tokio::test]
async fn an_unused_link_for_the_first_operator_ends_when_there_is_one() {
    let mut office = Office::start().await;
    let unused = office.invite("").await.unwrap();
    office.add_ana().await;
    let enrolment = SetUpOperatorRequest {
        email: "eve@example.com".into(),
        ..office.enrolment(&unused)
    };
    assert_eq!(refusal(office.set_up(enrolment).await), link_invalid());
}

#[tokio::test]
async fn a_repeated_request_gets_the_same_link_and_session() {
    let mut office = Office::start().await;
    let invitation = invitation(ANA);
    let mut client = office.client.clone();
    let link = client.invite_operator(invitation.clone()).await.unwrap();
    office.service.pass(60);
    let again = client.invite_operator(invitation.clone()).await.unwrap();
    assert_eq!(link.get_ref(), again.get_ref());
    let other = InviteOperatorRequest {
        email: "bo@example.com".into(),
        ..invitation
    };
    assert_eq!(
        refusal(client.invite_operator(other).await),
        refused(Code::InvalidArgument, "REQUEST_ID_REUSED")
    );

    let link = link.into_inner().link_secret;
    let enrolment = office.enrolment(&link);
    let first = office.set_up(enrolment.clone()).await.unwrap();
    office.service.pass(600);
    let again = office.set_up(enrolment).await.unwrap();
    assert_eq!(first.session, again.session);
    let login = office.login(&link);
    let first = office.sign_in(login.clone()).await.unwrap();
    let again = office.sign_in(login.clone()).await.unwrap();
    assert_eq!(first.session, again.session);
    let wrong_password = SignInOperatorRequest {
        password: "another sentence".into(),
        ..login
    };
    assert_eq!(refusal(office.sign_in(wrong_password).await), wrong());
}

#[tokio::test]
async fn another_link_replaces_the_password_and_ends_the_sessions() {
    let mut office = Office::start().await;
    let (old_link, ana) = office.add_ana().await;
    let link = office.invite(ANA).await.unwrap();
    assert_eq!(office.open(&link).await.unwrap().email, ANA);
    let enrolment = SetUpOperatorRequest {
        password: "another sentence".into(),
        ..office.enrolment(&link)
    };
    let same = office.set_up(enrolment).await.unwrap();
    assert_eq!(same.operator, ana.operator);
    let refresh = ana.tokens.unwrap().refresh_token;
    assert_eq!(
        refusal(office.service.refresh(&refresh).await),
        session_ended()
    );
    office.next_code();
    let new = SignInOperatorRequest {
        password: "another sentence".into(),
        ..office.login(&link)
    };
    for login in [
        office.login(&old_link),
        office.login(&link),
        SignInOperatorRequest {
            code: office.code(&old_link),
            ..new.clone()
        },
    ] {
        assert_eq!(refusal(office.sign_in(login).await), wrong());
    }
    office.sign_in(new).await.unwrap();
}

#[tokio::test]
async fn a_link_works_for_a_day() {
    let mut office = Office::start().await;
    let link = office.invite(ANA).await.unwrap();
    office.service.pass(LINK_TTL.as_secs() - 1);
    office.open(&link).await.unwrap();
    office.service.pass(1);
    assert_eq!(refusal(office.open(&link).await), link_invalid());
    let enrolment = office.enrolment(&link);
    assert_eq!(refusal(office.set_up(enrolment).await), link_invalid());
}

#[tokio::test]
async fn an_invalid_account_is_not_set_up() {
    let mut office = Office::start().await;
    let link = office.invite(ANA).await.unwrap();
    let valid = office.enrolment(&link);
    let code = if valid.code == "000000" {
        "111111"
    } else {
        "000000"
    };
    for (request, reason) in [
        (
            SetUpOperatorRequest {
                password: "too short".into(),
                ..valid.clone()
            },
            "PASSWORD_INVALID",
        ),
        (
            SetUpOperatorRequest {
                email: "ana".into(),
                ..valid.clone()
            },
            "EMAIL_INVALID",
        ),
        (
            SetUpOperatorRequest {
                code: code.into(),
                ..valid.clone()
            },
            "CODE_WRONG",
        ),
        (
            SetUpOperatorRequest {
                link_secret: "x".into(),
                ..valid.clone()
            },
            "LINK_INVALID",
        ),
    ] {
        assert_eq!(refusal(office.set_up(request).await).0, reason);
    }
    office.set_up(valid).await.unwrap();
}

#[tokio::test]
async fn strangers_cannot_lock_an_operator_out() {
    let mut office = Office::start().await;
    let (link, _) = office.add_ana().await;
    let login = office.login(&link);
    office.sign_in(login).await.unwrap();
    let stranger = |address: usize| SignInOperatorRequest {
        request_id: Uuid::new_v4().to_string(),
        email: ANA.to_owned(),
        password: "a wrong sentence".into(),
        code: "000000".into(),
        device: String::new(),
        address: format!("198.51.100.{address}"),
    };
    for address in 0..10 {
        assert_eq!(refusal(office.sign_in(stranger(address)).await), wrong());
    }
    let limited = refused(Code::ResourceExhausted, "SIGN_IN_LIMITED");
    let refused = office.sign_in(stranger(11)).await;
    let wait = refused.as_ref().unwrap_err();
    let wait = hexcab_chassis::status::retry_after(wait).unwrap();
    assert!((1..=3_600).contains(&wait.as_secs()), "{wait:?}");
    assert_eq!(refusal(refused), limited);

    // Ana's own network has a count of its own.
    office.next_code();
    let login = office.login(&link);
    office.sign_in(login).await.unwrap();
    // From elsewhere, she has to wait for an hour at most.
    office.next_code();
    let travelling = |office: &Office| SignInOperatorRequest {
        address: "203.0.113.1".into(),
        ..office.login(&link)
    };
    let login = travelling(&office);
    assert_eq!(refusal(office.sign_in(login).await), limited);
    office.service.pass(wait.as_secs());
    let login = travelling(&office);
    office.sign_in(login).await.unwrap();
}

#[tokio::test]
async fn a_removed_operator_cannot_sign_in_until_they_are_invited_again() {
    let mut office = Office::start().await;
    let (link, ana) = office.add_ana().await;
    let open_link = office.invite(ANA).await.unwrap();
    let listed = |office: &Office| {
        let mut client = office.client.clone();
        async move {
            let request = ListOperatorsRequest::default();
            client.list_operators(request).await.unwrap().into_inner()
        }
    };
    let operators = listed(&office).await.operators;
    assert_eq!(operators.len(), 1);
    assert_eq!(
        (&*operators[0].name, &*operators[0].email),
        (&*ana.operator, ANA)
    );
    for _ in 0..2 {
        let request = RemoveOperatorRequest {
            request_id: Uuid::new_v4().to_string(),
            operator: ana.operator.clone(),
        };
        office.client.remove_operator(request).await.unwrap();
    }
    assert_eq!(listed(&office).await.operators, []);
    assert_eq!(office.service.sessions(&ana.operator).await, []);
    let login = office.login(&link);
    assert_eq!(refusal(office.sign_in(login).await), wrong());
    assert_eq!(refusal(office.open(&open_link).await), link_invalid());
    let (_, again) = office.add_ana().await;
    assert_eq!(again.operator, ana.operator);
}

#[tokio::test]
async fn operators_are_listed_in_pages() {
    let mut office = Office::start().await;
    for email in ["ana@example.com", "bo@example.com", "cy@example.com"] {
        let link = office.invite(email).await.unwrap();
        let enrolment = office.enrolment(&link);
        office.set_up(enrolment).await.unwrap();
        office.service.pass(1);
    }
    let mut emails = Vec::new();
    let mut page_token = String::new();
    for expected in [2, 1] {
        let request = ListOperatorsRequest {
            page_size: 2,
            page_token,
        };
        let page = office
            .client
            .list_operators(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(page.operators.len(), expected);
        emails.extend(page.operators.into_iter().map(|one| one.email));
        page_token = page.next_page_token;
    }
    assert_eq!(
        emails,
        ["cy@example.com", "bo@example.com", "ana@example.com"]
    );
    assert_eq!(page_token, "");
}

#[tokio::test]
async fn the_session_of_an_operator_ends_also_if_it_is_used() {
    let mut office = Office::start().await;
    let (_, ana) = office.add_ana().await;
    let mut token = ana.tokens.unwrap().refresh_token;
    for _ in 0..29 {
        office.service.pass(24 * 3_600);
        token = office.service.refresh(&token).await.unwrap().refresh_token;
    }
    office.service.pass(24 * 3_600);
    let ended = office.service.refresh(&token).await;
    assert_eq!(refusal(ended), session_ended());
    assert_eq!(office.service.sessions(&ana.operator).await, []);
}
