//! A document as PDF on A4. The customer's address stands in the window of an envelope (DIN 5008,
//! form B).
//!
//! - `flow` breaks pages, `canvas` writes the file, and `font` embeds the letters.

use std::io::Write as _;

use flate2::{Compression, write::ZlibEncoder};

use self::{
    canvas::{Column, Fonts, Page, Style},
    flow::{Block, Flow, TOP_PT},
};
use crate::{
    Document,
    sheet::{Amounts, Group, Labelled, Row, Sheet},
};

mod canvas;
mod direction;
mod flow;
mod font;

const LEFT_PT: f32 = 62.0;
const RIGHT_PT: f32 = 553.0;
const ADDRESS_TOP_PT: f32 = 160.0;
const BOTTOM_PT: f32 = 778.0;
const FOOTER_TOP_PT: f32 = 786.0;
/// The footer stands on every page, so a longer imprint is cut.
const FOOTER_LINES_MAX: usize = 3;

const BLACK: f32 = 0.0;
const DARK_GRAY: f32 = 0.35;
const LIGHT_GRAY: f32 = 0.8;

const TITLE: Style = style(15.0, true, BLACK);
const LARGE: Style = style(11.0, true, BLACK);
const ADDRESS: Style = style(10.0, false, BLACK);
const BODY: Style = style(8.5, false, BLACK);
const STRONG: Style = style(8.5, true, BLACK);
const LABEL: Style = style(8.5, false, DARK_GRAY);
const SMALL: Style = style(7.5, false, DARK_GRAY);

const FULL_WIDTH: Column = left(LEFT_PT, RIGHT_PT);
const WINDOW: Column = left(LEFT_PT, 290.0);
const FACT_COLUMNS: [Column; 2] = [left(330.0, 412.0), left(416.0, RIGHT_PT)];
const BANK_COLUMNS: [Column; 2] = [left(LEFT_PT, 140.0), left(144.0, RIGHT_PT)];
const SUM_COLUMNS: [Column; 2] = [left(290.0, 440.0), right(444.0, RIGHT_PT)];
const POSITION: Column = left(LEFT_PT, 87.0);
const TIME: Column = left(88.0, 186.0);
const DESCRIPTION: Column = left(190.0, 390.0);
const RATE: Column = right(392.0, 427.0);
const NET: Column = right(429.0, 490.0);
const GROSS: Column = right(492.0, RIGHT_PT);

const fn style(size_pt: f32, is_bold: bool, gray: f32) -> Style {
    Style {
        size_pt,
        is_bold,
        gray,
    }
}

const fn left(left: f32, right: f32) -> Column {
    Column {
        left,
        right,
        aligns_right: false,
    }
}

const fn right(left: f32, right: f32) -> Column {
    Column {
        left,
        right,
        aligns_right: true,
    }
}

pub fn write(document: &Document) -> Vec<u8> {
    let sheet = Sheet::new(document);
    let fonts = Fonts::new();
    let layout = Layout {
        sheet: &sheet,
        fonts: &fonts,
    };
    let pages = layout.pages();
    let title = layout.title();
    canvas::file(&pages, fonts, &title, sheet.locale.tag)
}

/// A text in the letters with which a PDF prints it.
pub fn printed(text: &str) -> String {
    font::Font::regular().spell(&hexcab_text::plain(text))
}

fn compressed(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::default());
    encoder
        .write_all(bytes)
        .and_then(|()| encoder.finish())
        .expect("a vector accepts every write")
}

struct Layout<'a> {
    sheet: &'a Sheet,
    fonts: &'a Fonts,
}

impl Layout<'_> {
    fn pages(&self) -> Vec<Page> {
        let mut flow = Flow::new(BOTTOM_PT);
        flow.push(self.letterhead(), Block::default);
        flow.push(self.table_heading(), Block::default);
        for block in self.sheet.groups.iter().flat_map(|group| self.group(group)) {
            flow.push(block, || self.table_heading());
        }
        flow.push(self.ending(), Block::default);
        let mut pages = flow.finish();
        let count = pages.len();
        for (number, page) in (1..).zip(&mut pages) {
            self.footer(number, count).draw(page, FOOTER_TOP_PT);
        }
        pages
    }

    fn title(&self) -> String {
        format!("{} {}", self.sheet.title, self.sheet.number)
    }

    fn text(&self, text: &str, style: Style, column: Column) -> Block {
        Block::text(self.fonts, text, style, column)
    }

    fn list(&self, facts: &[Labelled], [labels, values]: [Column; 2]) -> Block {
        Block::below(facts.iter().map(|fact| {
            Block::beside([
                self.text(&fact.label, LABEL, labels),
                self.text(&fact.value, BODY, values),
            ])
        }))
    }

    fn letterhead(&self) -> Block {
        let sheet = self.sheet;
        let seller = sheet.seller.iter().enumerate().map(|(index, line)| {
            self.text(line, if index == 0 { LARGE } else { LABEL }, FULL_WIDTH)
        });
        let buyer = sheet
            .buyer
            .iter()
            .map(|line| self.text(line, ADDRESS, WINDOW));
        let window = Block::below([
            self.text(
                &sheet.seller.join(" · "),
                style(6.5, false, DARK_GRAY),
                WINDOW,
            ),
            Block::gap(10.0),
            Block::below(buyer),
        ]);
        Block::below([
            Block::beside([Block::below(seller), Block::gap(ADDRESS_TOP_PT - TOP_PT)]),
            Block::beside([
                window,
                self.list(&sheet.facts, FACT_COLUMNS),
                // The window ends 90 mm below the top of the page.
                Block::gap(100.0),
            ]),
            Block::gap(20.0),
            self.text(&self.title(), TITLE, FULL_WIDTH),
            Block::gap(12.0),
        ])
    }

    fn table_heading(&self) -> Block {
        let locale = self.sheet.locale;
        let headings = [
            (locale.position, POSITION),
            (locale.date, TIME),
            (locale.description, DESCRIPTION),
            (locale.vat, RATE),
            (locale.net, NET),
            (locale.gross, GROSS),
        ];
        Block::below([
            Block::beside(headings.map(|(text, column)| self.text(text, LABEL, column))),
            Block::rule(FULL_WIDTH, BLACK),
        ])
    }

    /// One block for each row. The heading is part of the first and the subtotal of the last, so
    /// that neither stands alone on a page.
    fn group(&self, group: &Group) -> Vec<Block> {
        let mut blocks: Vec<Block> = group.rows.iter().map(|row| self.row(row)).collect();
        if let (Some(heading), Some(first)) = (&group.heading, blocks.first_mut()) {
            *first = Block::below([
                Block::gap(6.0),
                self.text(heading, STRONG, FULL_WIDTH),
                Block::rule(FULL_WIDTH, LIGHT_GRAY),
                std::mem::take(first),
            ]);
        }
        if let (Some(amounts), Some(last)) = (&group.subtotal, blocks.last_mut()) {
            let subtotal = Block::beside([
                self.text(self.sheet.locale.subtotal, STRONG, DESCRIPTION),
                self.amounts(amounts, STRONG),
            ]);
            *last = Block::below([std::mem::take(last), subtotal, Block::gap(6.0)]);
        }
        blocks
    }

    fn row(&self, row: &Row) -> Block {
        let cells = Block::beside([
            self.text(&row.position.to_string(), LABEL, POSITION),
            self.text(&row.time, BODY, TIME),
            Block::below([
                self.text(&row.description, BODY, DESCRIPTION),
                self.text(&row.details, SMALL, DESCRIPTION),
            ]),
            self.text(&row.rate, BODY, RATE),
            self.amounts(&row.amounts, BODY),
        ]);
        Block::below([cells, Block::rule(FULL_WIDTH, LIGHT_GRAY)])
    }

    fn amounts(&self, amounts: &Amounts, style: Style) -> Block {
        Block::beside([
            self.text(&amounts.net, style, NET),
            self.text(&amounts.gross, style, GROSS),
        ])
    }

    /// The sums, and how to pay.
    fn ending(&self) -> Block {
        let sheet = self.sheet;
        let [labels, values] = SUM_COLUMNS;
        let notes = sheet
            .notes
            .iter()
            .flat_map(|note| [self.text(note, BODY, FULL_WIDTH), Block::gap(6.0)]);
        Block::below([
            Block::gap(8.0),
            self.list(&sheet.sums, SUM_COLUMNS),
            Block::rule(left(labels.left, values.right), BLACK),
            Block::beside([
                self.text(&sheet.total.label, LARGE, labels),
                self.text(&sheet.total.value, LARGE, values),
            ]),
            Block::gap(18.0),
            Block::below(notes),
            self.list(&sheet.bank_account, BANK_COLUMNS),
        ])
    }

    fn footer(&self, number: usize, count: usize) -> Block {
        let imprint_column = left(LEFT_PT, 410.0);
        let page_column = right(414.0, RIGHT_PT);
        let width_pt = imprint_column.right - imprint_column.left;
        let imprint = self
            .fonts
            .wrap(&self.sheet.imprint, SMALL, width_pt)
            .into_iter()
            .take(FOOTER_LINES_MAX)
            .map(|line| self.text(&line, SMALL, imprint_column));
        let page = self
            .sheet
            .locale
            .page
            .replace("{page}", &number.to_string())
            .replace("{pages}", &count.to_string());
        let position = [&page, &self.sheet.number].map(|text| self.text(text, SMALL, page_column));
        Block::below([
            Block::rule(FULL_WIDTH, LIGHT_GRAY),
            Block::beside([Block::below(imprint), Block::below(position)]),
        ])
    }
}

#[cfg(test)]
mod tests;
