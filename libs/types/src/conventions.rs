//! How a country writes distances, times and addresses, and what it calls its sales tax. The web
//! apps have the same lists (`units.ts` and `country.ts`), which a test compares.

/// Countries and territories whose road signs show miles (ISO 3166).
const WITH_MILES: &str =
    "US GB PR GU VI AS MP LR IM JE GG BS BZ KY VG AI AG DM GD KN LC VC MS TC FK SH";
const WITH_TWELVE_HOURS: &str = "US PR GU VI AS MP CA AU NZ IN PK BD PH MY EG SA CO";
const WITH_TOWN_FIRST: &str = "US PR GU VI AS MP CA AU NZ GB IE IM JE GG IN PK BD SG ZA";
const WITH_SALES_TAX: &str = "US PR GU VI AS MP";
const WITH_GST: &str = "CA AU NZ IN SG";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum TaxName {
    #[default]
    Vat,
    Gst,
    /// Sales and ride taxes, which differ by state and city.
    Tax,
}

/// The default is metric, with 24 hours, the postcode before the town, and VAT.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Conventions {
    pub has_miles: bool,
    pub has_twelve_hours: bool,
    /// `San Francisco 94110`, and not `10115 Berlin`.
    pub has_town_first: bool,
    pub tax_name: TaxName,
}

impl Conventions {
    /// `country` is a code such as `US`.
    pub fn new(country: &str) -> Self {
        let is_in = |list: &str| list.split(' ').any(|code| code == country);
        Self {
            has_miles: is_in(WITH_MILES),
            has_twelve_hours: is_in(WITH_TWELVE_HOURS),
            has_town_first: is_in(WITH_TOWN_FIRST),
            tax_name: if is_in(WITH_SALES_TAX) {
                TaxName::Tax
            } else if is_in(WITH_GST) {
                TaxName::Gst
            } else {
                TaxName::Vat
            },
        }
    }

    /// The format of a time of day for chrono: `17:05` or `5:05 PM`.
    pub const fn time_format(self) -> &'static str {
        if self.has_twelve_hours {
            "%-I:%M %p"
        } else {
            "%H:%M"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_web_apps_have_the_same_lists() {
        let web = include_str!("../../../services/web/shared/src/locale/units.ts").to_owned()
            + include_str!("../../../services/web/console/src/locale/country.ts");
        for list in [
            WITH_MILES,
            WITH_TWELVE_HOURS,
            WITH_TOWN_FIRST,
            WITH_SALES_TAX,
            WITH_GST,
        ] {
            assert!(web.contains(&format!("'{list}'")), "{list}");
        }
    }
}
