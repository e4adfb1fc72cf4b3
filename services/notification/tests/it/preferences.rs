//! Preferences, and the e-mail address for receipts.

use hexcab_chassis::Tasks;
use hexcab_proto::{
    identity::v1::{AccountErased, IdentityEvent, identity_event},
    notification::v1::{
        GetPreferencesRequest, GetPreferencesResponse, Preferences, QuietHours,
        UpdatePreferencesRequest,
    },
};
use hexcab_testkit::{SmtpAnswer, SmtpServer, eventually};
use tonic::Code;

use crate::{
    fake_peers,
    receipts::{code, confirm, enter, with_mail},
    test_service::{Ride, TestService, refusal, request_id},
};

async fn read(service: &TestService, user: &str) -> GetPreferencesResponse {
    let request = GetPreferencesRequest {
        user: user.to_owned(),
    };
    let mut client = service.preferences.clone();
    client.get_preferences(request).await.unwrap().into_inner()
}

#[tokio::test]
async fn a_user_without_preferences_has_the_default_ones_and_can_choose_others() {
    let service = TestService::start().await;
    let rider = Ride::new().rider;
    let defaults = read(&service, &rider).await;
    assert_eq!(defaults.languages, ["de", "en"]);
    let expected = Preferences {
        push: true,
        sms: true,
        ..Preferences::default()
    };
    assert_eq!(defaults.preferences.as_ref(), Some(&expected));

    let night = QuietHours {
        from: "22:30".to_owned(),
        to: "07:00".to_owned(),
        time_zone: "Europe/Berlin".to_owned(),
    };
    let chosen = Preferences {
        language: "de".to_owned(),
        quiet_hours: Some(night.clone()),
        ..Preferences::default()
    };
    let save = async |preferences: Preferences| {
        let request = UpdatePreferencesRequest {
            request_id: request_id(),
            user: rider.clone(),
            preferences: Some(preferences),
        };
        service
            .preferences
            .clone()
            .update_preferences(request)
            .await
    };
    save(chosen.clone()).await.unwrap();
    assert_eq!(
        read(&service, &rider).await.preferences,
        Some(chosen.clone())
    );

    let quiet = |quiet: QuietHours| Preferences {
        quiet_hours: Some(quiet),
        ..chosen.clone()
    };
    for (invalid, reason) in [
        (
            Preferences {
                language: "fr".to_owned(),
                ..chosen.clone()
            },
            "LANGUAGE_UNKNOWN",
        ),
        (
            quiet(QuietHours {
                time_zone: "Berlin".to_owned(),
                ..night.clone()
            }),
            "TIME_ZONE_UNKNOWN",
        ),
        (
            quiet(QuietHours {
                to: "late".to_owned(),
                ..night.clone()
            }),
            "QUIET_HOURS_INVALID",
        ),
        (
            Preferences {
                email: "ana".to_owned(),
                ..chosen.clone()
            },
            "EMAIL_INVALID",
        ),
    ] {
        let expected = (reason.to_owned(), Code::InvalidArgument);
        assert_eq!(refusal(save(invalid).await), expected);
    }
    let with_email = Preferences {
        email: "ana@example.com".to_owned(),
        ..chosen.clone()
    };
    let expected = ("EMAIL_NOT_CONFIGURED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(save(with_email).await), expected);
    assert_eq!(read(&service, &rider).await.preferences, Some(chosen));
}

#[tokio::test]
async fn nobody_signs_up_somebody_elses_address() {
    let tasks = Tasks::new();
    let server = SmtpServer::start(&tasks, false, SmtpAnswer::Busy).await;
    let peers = fake_peers::start(&tasks).await;
    let service = TestService::with(|config, _| with_mail(config, &server, &peers)).await;
    let rider = Ride::new().rider;
    let stranger = Ride::new().rider;
    let email = "ana@example.com";
    let not_sent = ("EMAIL_NOT_SENT".to_owned(), Code::Unavailable);
    assert_eq!(refusal(enter(&service, &rider, email).await), not_sent);
    server.answer(SmtpAnswer::Accept);
    for _ in 0..2 {
        let saved = enter(&service, &rider, email).await.unwrap();
        assert_eq!((&*saved.email, saved.email_confirmed), (email, false));
    }
    // The second request needs no second code.
    let sent = server.received();
    assert_eq!(sent.len(), 1);
    let code = code(&sent[0]);

    let wrong = ("EMAIL_CODE_WRONG".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(confirm(&service, &stranger, &code).await), wrong);
    let other = if code == "000000" { "000001" } else { "000000" };
    assert_eq!(refusal(confirm(&service, &rider, other).await), wrong);
    for _ in 0..2 {
        let confirmed = confirm(&service, &rider, &code).await.unwrap();
        assert!(confirmed.email_confirmed);
    }
    // A confirmed address stays confirmed when something else changes.
    assert!(
        enter(&service, &rider, email)
            .await
            .unwrap()
            .email_confirmed
    );

    // For another code, the rider removes the address and enters it again.
    enter(&service, &rider, "").await.unwrap();
    assert_eq!(refusal(confirm(&service, &rider, &code).await), wrong);
    enter(&service, &rider, email).await.unwrap();
    assert_eq!(server.received().len(), 2);

    // After five codes within a day, the address gets no more.
    for number in 3..=4 {
        enter(&service, &Ride::new().rider, email).await.unwrap();
        assert_eq!(server.received().len(), number);
    }
    let limited = ("EMAIL_CODES_LIMITED".to_owned(), Code::ResourceExhausted);
    assert_eq!(refusal(enter(&service, &stranger, email).await), limited);

    let erased = IdentityEvent {
        account: rider.clone(),
        event: Some(identity_event::Event::AccountErased(AccountErased {})),
        ..IdentityEvent::default()
    };
    service.publish_identity("AccountErased", erased).await;
    eventually(async || {
        let left = read(&service, &rider).await.preferences.unwrap();
        left.email.is_empty().then_some(())
    })
    .await;
}
