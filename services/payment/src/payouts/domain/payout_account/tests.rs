//! Tests which accounts are accepted, with the messages for wrong ones.

use proptest::prelude::*;

use super::*;

const IBAN: &str = "DE89 3704 0044 0532 0130 00";

fn with_iban<'a>(holder: &'a str, iban: &'a str) -> AccountInput<'a> {
    AccountInput {
        holder,
        iban,
        ..AccountInput::default()
    }
}

fn in_us<'a>(bank_code: &'a str, account_number: &'a str) -> AccountInput<'a> {
    AccountInput {
        holder: "Ann Lee",
        country: "us",
        bank_code,
        account_number,
        ..AccountInput::default()
    }
}

#[track_caller]
fn refused(input: AccountInput<'_>) -> String {
    let InvalidAccount { field, problem } = PayoutAccount::new(input).unwrap_err();
    format!("{field}: {problem}")
}

#[test]
fn an_iban_is_accepted_as_people_write_it() {
    for written in [
        IBAN,
        "de89370400440532013000",
        " DE89 3704\u{a0}0044 0532 0130 00 ",
    ] {
        let account = PayoutAccount::new(with_iban("Zoë Müller", written)).unwrap();
        let AccountNumber::Iban { iban, bic: None } = &account.number else {
            panic!("{account:?}")
        };
        assert_eq!(iban, "DE89370400440532013000");
        assert_eq!((account.number_end(), account.country()), ("3000", "DE"));
        assert!(account.is_in_sepa());
    }
}

#[test]
fn an_error_names_the_mistake_in_an_iban() {
    for (iban, problem) in [
        (
            "DE89 3704 0044 0532 0131 00",
            "iban: the checksum is wrong: a character is mistyped, or two are swapped",
        ),
        (
            "DE89 3704 0044 0532 0130 0",
            "iban: has 21 characters; an IBAN of DE has 22",
        ),
        (
            "DE89 37O4 0044 0532 0130 00",
            "iban: character 7 is 'O', but must be a digit",
        ),
        ("DE89", "iban: has 4 characters; an IBAN has 15 to 34"),
        (
            "DE89-3704-0044-0532-0130-00",
            "iban: contains '-'; an IBAN has only letters and digits",
        ),
        (
            "8937 0400 4405 3201 3000",
            "iban: must begin with the two letters of a country, such as DE",
        ),
        (
            "DEX9 3704 0044 0532 0130 00",
            "iban: must have two digits after the letters of the country",
        ),
        // The checksum is right, but the United States have no IBANs.
        (
            "US88 3704 0044 0532 0130 00",
            "iban: US has no IBANs; check the first two letters",
        ),
        (
            "",
            "iban: is required, or country and account_number for an account without an IBAN",
        ),
    ] {
        assert_eq!(refused(with_iban("Ann Lee", iban)), problem);
    }
    let input = AccountInput {
        bic: "COBADEF",
        ..with_iban("Ann Lee", IBAN)
    };
    assert!(refused(input).starts_with("bic: is not a BIC"));
}

#[test]
fn a_local_account_has_a_country_and_a_correct_routing_number() {
    let account = PayoutAccount::new(in_us("021000021", "0012 3456")).unwrap();
    let local = AccountNumber::Local {
        country: "US".into(),
        bank_code: Some("021000021".into()),
        number: "00123456".into(),
    };
    assert_eq!(account.number, local);
    assert_eq!(account.number_end(), "3456");
    assert!(!account.is_in_sepa());
    for wrong in ["021000012", "02100002", "", "O21000021", "000000000"] {
        assert!(refused(in_us(wrong, "1")).starts_with("bank_code: must be a routing number"));
    }
    let nowhere = AccountInput {
        country: "ZZ",
        ..in_us("", "1")
    };
    assert!(refused(nowhere).starts_with("country: "));
    let both = AccountInput {
        iban: IBAN,
        ..in_us("", "1")
    };
    assert!(refused(both).starts_with("country: must be empty"));
}

#[test]
fn at_most_half_of_a_short_account_number_is_shown() {
    let end = |number: &str| {
        let account = PayoutAccount::new(in_us("021000021", number)).unwrap();
        account.number_end().to_owned()
    };
    assert_eq!((end("12345"), end("1")), ("45".into(), String::new()));
}

#[test]
fn names_keep_all_their_letters_in_a_sepa_message() {
    let latin = |holder: &str, iban: &str| {
        let account = PayoutAccount::new(with_iban(holder, iban)).unwrap();
        account.latin_holder().unwrap()
    };
    let french = "FR14 2004 1010 0505 0001 3M02 606";
    assert_eq!(latin("Jörg Weiß", IBAN), "Joerg Weiss");
    assert_eq!(latin("Jörg Weiß", french), "Jorg Weis");
    assert_eq!(latin("Siobhán O’Brien", french), "Siobhan O'Brien");
    assert_eq!(latin("Łukasz Żółć", french), "Lukasz Zolc");
    assert_eq!(latin("Nguyễn Thị Hương", french), "Nguyen Thi Huong");
    assert_eq!(
        latin("Jose\u{301} Nu\u{308}n\u{303}ez", french),
        "Jose Nunez"
    );
    assert_eq!(latin("Γιώργος", french), "Giorgos");
    let message = refused(with_iban("王伟", IBAN));
    assert!(message.starts_with("holder: '王' is not possible in a SEPA payment"));
    // Other banks accept other scripts.
    let local = AccountInput {
        holder: "王伟",
        ..in_us("021000021", "1")
    };
    assert_eq!(PayoutAccount::new(local).unwrap().holder, "王伟");
}

#[test]
fn a_name_has_at_most_seventy_characters_in_a_sepa_message() {
    let holder = |text: String| PayoutAccount::new(with_iban(&text, IBAN));
    assert!(holder("a".repeat(70)).is_ok());
    assert!(holder("a".repeat(71)).is_err());
    // The name is longer when ü is written ue.
    assert!(holder("ü".repeat(36)).is_err());
}

proptest! {
    #[test]
    fn no_accepted_text_is_a_formula_in_a_spreadsheet(holder in "\\PC{0,8}", code in "\\PC{0,8}") {
        let input = AccountInput { holder: &holder, country: "GB", bank_code: &code, account_number: &code, ..AccountInput::default() };
        if let Ok(account) = PayoutAccount::new(input) {
            let AccountNumber::Local { bank_code, number, .. } = account.number else { panic!("no IBAN") };
            for cell in [account.holder, bank_code.unwrap_or_default(), number] {
                let first = cell.chars().next();
                prop_assert!(first.is_none_or(char::is_alphanumeric), "{cell:?}");
            }
        }
    }
}
