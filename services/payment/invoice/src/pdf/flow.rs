//! Sets blocks of text below each other, and begins a new page where one is full.
//!
//! Invariant: text stays inside its column and above the footer, however long it is.

use super::canvas::{Column, Fonts, Page, Rule, Style, Text};

pub const TOP_PT: f32 = 48.0;

/// Texts side by side and below each other. Its `y` are measured from its own top.
#[derive(Default)]
pub struct Block {
    texts: Vec<Text>,
    rules: Vec<Rule>,
    pub height_pt: f32,
}

impl Block {
    pub fn gap(height_pt: f32) -> Self {
        Self {
            height_pt,
            ..Self::default()
        }
    }

    /// A text in as many lines as it needs.
    pub fn text(fonts: &Fonts, text: &str, style: Style, column: Column) -> Self {
        let mut block = Self::default();
        for content in fonts.wrap(text, style, column.right - column.left) {
            let x = if column.aligns_right {
                column.right - fonts.width_pt(&content, style)
            } else {
                column.left
            };
            block.texts.push(Text {
                content,
                style,
                x,
                y: block.height_pt + style.size_pt,
            });
            block.height_pt += style.line_height_pt();
        }
        block
    }

    /// A horizontal rule with space above and below it.
    pub fn rule(column: Column, gray: f32) -> Self {
        const MARGIN_PT: f32 = 3.0;
        Self {
            texts: Vec::new(),
            rules: vec![Rule {
                column,
                y: MARGIN_PT,
                gray,
            }],
            height_pt: 2.0 * MARGIN_PT,
        }
    }

    pub fn beside(blocks: impl IntoIterator<Item = Self>) -> Self {
        let mut all = Self::default();
        for block in blocks {
            all.add(block, 0.0);
        }
        all
    }

    pub fn below(blocks: impl IntoIterator<Item = Self>) -> Self {
        let mut all = Self::default();
        for block in blocks {
            all.add(block, all.height_pt);
        }
        all
    }

    fn add(&mut self, block: Self, top_pt: f32) {
        self.height_pt = self.height_pt.max(top_pt + block.height_pt);
        self.texts.extend(block.texts.into_iter().map(|text| Text {
            y: text.y + top_pt,
            ..text
        }));
        self.rules.extend(block.rules.into_iter().map(|rule| Rule {
            y: rule.y + top_pt,
            ..rule
        }));
    }

    /// Removes and returns what lies below `y`.
    fn split_off(&mut self, y: f32) -> Self {
        let lower = Self {
            texts: self.texts.extract_if(.., |text| text.y > y).collect(),
            rules: self.rules.extract_if(.., |rule| rule.y > y).collect(),
            height_pt: self.height_pt,
        };
        let top_pt = lower
            .texts
            .iter()
            .map(|text| text.y - text.style.size_pt)
            .fold(y, f32::min);
        let mut rest = Self::default();
        rest.add(lower, -top_pt);
        self.height_pt = y;
        rest
    }

    pub fn draw(self, page: &mut Page, top_pt: f32) {
        let mut placed = Self::default();
        placed.add(self, top_pt);
        page.texts.append(&mut placed.texts);
        page.rules.append(&mut placed.rules);
    }
}

pub struct Flow {
    full_pages: Vec<Page>,
    page: Page,
    y: f32,
    bottom_pt: f32,
}

impl Flow {
    pub fn new(bottom_pt: f32) -> Self {
        Self {
            full_pages: Vec::new(),
            page: Page::default(),
            y: TOP_PT,
            bottom_pt,
        }
    }

    /// Sets a block on one page if a page can hold it. A new page begins with `heading`.
    pub fn push(&mut self, mut block: Block, heading: impl Fn() -> Block) {
        if !self.has_room(&block) && self.y > TOP_PT {
            self.break_page(heading());
        }
        while !self.has_room(&block) {
            let rest = block.split_off(self.bottom_pt - self.y);
            self.set(block);
            self.break_page(heading());
            block = rest;
        }
        self.set(block);
    }

    pub fn finish(mut self) -> Vec<Page> {
        self.full_pages.push(self.page);
        self.full_pages
    }

    fn has_room(&self, block: &Block) -> bool {
        self.y + block.height_pt <= self.bottom_pt
    }

    fn set(&mut self, block: Block) {
        let top_pt = self.y;
        self.y += block.height_pt;
        block.draw(&mut self.page, top_pt);
    }

    fn break_page(&mut self, heading: Block) {
        self.full_pages.push(std::mem::take(&mut self.page));
        self.y = TOP_PT;
        self.set(heading);
    }
}
