//! A vehicle that two drivers share has one driver at a time.

use hexcab_proto::identity::v1::{
    ExportAccountRequest, ReportVehicleUseRequest,
    VehicleUse::{Available, Offline, OnTrip},
    privacy_service_client::PrivacyServiceClient,
    shift_service_client::ShiftServiceClient,
};
use uuid::Uuid;

use crate::{
    drivers::{Fleet, OPERATOR, application},
    test_service::{PHONE, erase_request},
};

#[tokio::test]
async fn a_vehicle_changes_its_driver_when_one_goes_online_but_not_during_a_trip() {
    let mut fleet = Fleet::start().await;
    let mut client = ShiftServiceClient::new(fleet.service.channel.clone());
    let day = fleet.sign_in(PHONE).await;
    let night = fleet.sign_in("+14155550101").await;
    fleet.submit(application(&day)).await.unwrap();
    for (step, driver, state, after_s, holder, displaced) in [
        ("alone", &day, Available, 1, &day, None),
        ("next shift", &night, Available, 1, &night, Some(&day)),
        ("forgotten phone", &day, Available, 60, &night, Some(&day)),
        ("offline", &day, Offline, 1, &night, None),
        ("trip", &night, OnTrip, 1, &night, None),
        ("too early", &day, Available, 1, &night, Some(&day)),
        ("trip ended", &night, Available, 1, &day, Some(&night)),
        ("still there", &day, Available, 590, &day, Some(&night)),
        ("after silence", &night, Available, 20, &night, Some(&day)),
    ] {
        fleet.service.pass(after_s);
        let is_night = *driver == night;
        let request = ReportVehicleUseRequest {
            driver: driver.clone(),
            plate: if is_night { "7 abc-123" } else { "7ABC123" }.to_owned(),
            state: state.into(),
        };
        let answer = client
            .report_vehicle_use(request)
            .await
            .unwrap()
            .into_inner();
        assert_eq!(answer.holder, *holder, "{step}");
        assert_eq!(answer.displaced_drivers.first(), displaced, "{step}");
        assert_eq!(
            answer.holder_on_trip,
            ["trip", "too early"].contains(&step),
            "{step}"
        );
        // Only the day driver has chosen the vehicle in their profile.
        assert_eq!(answer.shared, is_night, "{step}");
    }

    let mut privacy = PrivacyServiceClient::new(fleet.service.channel.clone());
    let export = || ExportAccountRequest {
        request_id: Uuid::new_v4().to_string(),
        account: night.clone(),
        operator: OPERATOR.to_owned(),
    };
    let exported = privacy.export_account(export()).await.unwrap().into_inner();
    assert_eq!(exported.vehicle_use.unwrap().plate, "7ABC123");
    privacy.erase_account(erase_request(&night)).await.unwrap();
    let exported = privacy.export_account(export()).await.unwrap().into_inner();
    assert_eq!(exported.vehicle_use, None);
}
