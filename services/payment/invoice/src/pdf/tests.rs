//! Where the texts of a PDF stand.

use super::*;
use crate::samples;

fn pages(document: &Document) -> Vec<Page> {
    let layout = Layout {
        sheet: &Sheet::new(document),
        fonts: &Fonts::new(),
    };
    layout.pages()
}

fn has(page: &Page, content: &str) -> bool {
    page.texts.iter().any(|text| text.content == content)
}

#[test]
fn a_long_invoice_has_every_ride_once_and_numbered_pages_with_headings() {
    let pages = pages(&samples::month());
    let positions: Vec<usize> = pages
        .iter()
        .flat_map(|page| &page.texts)
        .filter(|text| text.x == POSITION.left)
        .filter_map(|text| text.content.parse().ok())
        .collect();
    assert_eq!(positions, Vec::from_iter(1..=300));
    let count = pages.len();
    for (number, page) in (1..).zip(&pages) {
        assert!(has(page, &format!("Seite {number} von {count}")));
        assert!(has(page, "Brutto") || number == count);
    }
    assert!(has(&pages[count - 1], "Gesamtbetrag"));
}

#[test]
fn text_that_is_longer_than_a_page_is_complete_and_stays_inside_the_margins() {
    let mut item = samples::ride(3, 700, 1000);
    item.ride.pickup = "Ж".repeat(3000) + &" ЖЖ".repeat(500);
    let pages = pages(&Document::new(samples::header(), vec![item]).unwrap());
    let fonts = Fonts::new();
    let mut letters = 0;
    for text in pages.iter().flat_map(|page| &page.texts) {
        if text.content.contains('Ж') {
            letters += text.content.matches('Ж').count();
            assert!(text.x + fonts.width_pt(&text.content, text.style) <= DESCRIPTION.right);
            assert!((TOP_PT..=BOTTOM_PT).contains(&text.y));
        }
    }
    assert_eq!(letters, 4000);
}

#[test]
fn a_file_contains_only_the_glyphs_that_it_uses() {
    let file = write(&samples::invoice());
    assert!(file.starts_with(b"%PDF-"));
    assert!(file.len() < 50_000, "{} bytes", file.len());
}
