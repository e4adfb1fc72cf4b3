//! Converts the views of a driver's positions and distance driven.

use hexcab_proto::gateway::v1 as proto;

use super::IntoProto;
use crate::routes::ride::{
    destination::DrivenPriceView,
    driver::{PingsResponse, RejectedPing},
};

impl IntoProto for PingsResponse {
    type Proto = proto::ReportPingsResponse;

    fn into_proto(self) -> Self::Proto {
        proto::ReportPingsResponse {
            accepted: self.accepted,
            stale: self.stale,
            rejected: self.rejected.into_proto(),
        }
    }
}

impl IntoProto for RejectedPing {
    type Proto = proto::RejectedPing;

    fn into_proto(self) -> Self::Proto {
        proto::RejectedPing {
            index: i32::try_from(self.index).unwrap_or(i32::MAX),
            reason: self.reason,
            detail: self.detail,
        }
    }
}

impl IntoProto for DrivenPriceView {
    type Proto = proto::GetDrivenPriceResponse;

    fn into_proto(self) -> Self::Proto {
        proto::GetDrivenPriceResponse {
            price: Some(self.price.into_proto()),
            distance_m: self.distance_m,
            duration_s: self.duration_s,
            estimated_m: self.estimated_m,
            missing_s: self.missing_s,
        }
    }
}
