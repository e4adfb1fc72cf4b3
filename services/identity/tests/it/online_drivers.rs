//! The regular check of online drivers records their work, and returns only what has changed.

use chrono::TimeDelta;
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{
        OnlineDriver, RecordWorkRequest, RefreshOnlineDriversRequest, RefreshOnlineDriversResponse,
        ReportVehicleUseRequest, VehicleUse, WorkSpan,
        online_driver_service_client::OnlineDriverServiceClient,
        shift_service_client::ShiftServiceClient,
    },
};
use hexcab_types::Timestamp;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::{Fleet, application},
    test_service::PHONE,
};

fn online(driver: &str) -> OnlineDriver {
    OnlineDriver {
        driver: driver.to_owned(),
        ..OnlineDriver::default()
    }
}

fn span(start_s: i64, end_s: i64, driving: bool) -> WorkSpan {
    let at = |seconds| {
        Some(to_timestamp(
            Timestamp::UNIX_EPOCH + TimeDelta::seconds(seconds),
        ))
    };
    WorkSpan {
        start_time: at(start_s),
        end_time: at(end_s),
        driving,
    }
}

async fn refresh(
    fleet: &Fleet,
    drivers: &[OnlineDriver],
) -> Result<RefreshOnlineDriversResponse, Status> {
    let request = RefreshOnlineDriversRequest {
        drivers: drivers.to_vec(),
    };
    let mut client = OnlineDriverServiceClient::new(fleet.service.channel.clone());
    Ok(client.refresh_online_drivers(request).await?.into_inner())
}

/// Whether the driver is returned. Their etag is then replaced.
async fn has_changed(fleet: &Fleet, known: &mut OnlineDriver) -> bool {
    let response = refresh(fleet, std::slice::from_ref(known)).await.unwrap();
    let Some(changed) = response.changed_drivers.first() else {
        return false;
    };
    assert_eq!(changed.driver.as_ref().unwrap().name, known.driver);
    known.etag = changed.etag.clone();
    true
}

#[tokio::test]
async fn a_driver_is_returned_once_after_each_change_and_expiry() {
    let mut fleet = Fleet::start().await;
    let driver = fleet.sign_in(PHONE).await;
    let mut known = online(&driver);
    assert!(has_changed(&fleet, &mut known).await);
    assert!(!has_changed(&fleet, &mut known).await);

    fleet.submit(application(&driver)).await.unwrap();
    assert!(has_changed(&fleet, &mut known).await);
    fleet.service.pass(86_400);
    assert!(!has_changed(&fleet, &mut known).await);

    fleet.service.pass(100 * 365 * 86_400);
    assert!(
        has_changed(&fleet, &mut known).await,
        "the documents have expired"
    );
    assert!(!has_changed(&fleet, &mut known).await);
}

#[tokio::test]
async fn work_is_joined_and_counts_once() {
    let fleet = Fleet::start().await;
    let drivers = [1, 2].map(|id| format!("drivers/{}", Uuid::from_u128(id)));
    for (start_s, end_s) in [(0, 40), (40, 80), (40, 80), (70, 120), (500, 540)] {
        let reports = drivers.each_ref().map(|driver| OnlineDriver {
            online: Some(span(start_s, end_s, false)),
            driving: (start_s == 40).then(|| span(50, end_s, true)),
            ..online(driver)
        });
        let response = refresh(&fleet, &reports).await.unwrap();
        assert!(
            response
                .changed_drivers
                .iter()
                .all(|it| it.driver.is_none()),
            "they have no accounts"
        );
    }
    let mut shifts = ShiftServiceClient::new(fleet.service.channel.clone());
    for driver in &drivers {
        let request = RecordWorkRequest {
            driver: driver.clone(),
            spans: Vec::new(),
            since_time: Some(to_timestamp(Timestamp::UNIX_EPOCH)),
        };
        let spans = shifts
            .record_work(request)
            .await
            .unwrap()
            .into_inner()
            .spans;
        assert_eq!(
            spans,
            [
                span(0, 120, false),
                span(50, 80, true),
                span(500, 540, false)
            ]
        );
    }
    let twice = [online(&drivers[0]), online(&drivers[0])];
    assert_eq!(
        refresh(&fleet, &twice).await.unwrap_err().code(),
        Code::InvalidArgument
    );
}

#[tokio::test]
async fn only_the_unchanged_use_of_a_vehicle_that_is_not_shared_is_confirmed() {
    let mut fleet = Fleet::start().await;
    let driver = fleet.sign_in(PHONE).await;
    let colleague = fleet.sign_in("+14155550101").await;
    let is_confirmed = async |fleet: &Fleet, on_trip| {
        let report = OnlineDriver {
            plate: "7 abc-123".to_owned(),
            on_trip,
            ..online(&driver)
        };
        refresh(fleet, &[report])
            .await
            .unwrap()
            .unconfirmed_drivers
            .is_empty()
    };
    assert!(!is_confirmed(&fleet, false).await, "there is no report");
    let report = ReportVehicleUseRequest {
        driver: driver.clone(),
        plate: "7ABC123".to_owned(),
        state: VehicleUse::Available.into(),
    };
    let mut shifts = ShiftServiceClient::new(fleet.service.channel.clone());
    shifts.report_vehicle_use(report).await.unwrap();
    assert!(!is_confirmed(&fleet, true).await);
    // Without the renewals, the report would end after ten minutes.
    for _ in 0..3 {
        fleet.service.pass(400);
        assert!(is_confirmed(&fleet, false).await);
    }
    fleet.submit(application(&colleague)).await.unwrap();
    assert!(!is_confirmed(&fleet, false).await);
}
