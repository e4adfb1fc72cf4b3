//! Pages of A4 with text and horizontal rules, and the PDF file that contains them. All lengths are
//! in points, and `y` grows from the top of the page.

use pdf_writer::{Content, Filter, Name, Pdf, Rect, Ref, Str, TextStr};

use super::{compressed, font::Font};

const PAGE_WIDTH_PT: f32 = 595.28;
const PAGE_HEIGHT_PT: f32 = 841.89;

/// The names of the regular and the bold font in the resources of a page.
const FONT_NAMES: [Name<'static>; 2] = [Name(b"Regular"), Name(b"Bold")];

#[derive(Debug, Clone, Copy)]
pub struct Style {
    pub size_pt: f32,
    pub is_bold: bool,
    /// 0 is black, and 1 is white.
    pub gray: f32,
}

impl Style {
    pub fn line_height_pt(self) -> f32 {
        self.size_pt * 1.35
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Column {
    pub left: f32,
    pub right: f32,
    pub aligns_right: bool,
}

/// One line of text. `y` is its baseline.
#[derive(Debug)]
pub struct Text {
    pub content: String,
    pub style: Style,
    pub x: f32,
    pub y: f32,
}

#[derive(Debug)]
pub struct Rule {
    pub column: Column,
    pub y: f32,
    pub gray: f32,
}

#[derive(Debug, Default)]
pub struct Page {
    pub texts: Vec<Text>,
    pub rules: Vec<Rule>,
}

pub struct Fonts([Font; 2]);

impl Fonts {
    pub fn new() -> Self {
        Self([Font::regular(), Font::bold()])
    }

    pub fn width_pt(&self, text: &str, style: Style) -> f32 {
        self.0[usize::from(style.is_bold)].width_pt(text, style.size_pt)
    }

    /// Breaks a text into lines at its spaces, and inside words that are wider than a line.
    pub fn wrap(&self, text: &str, style: Style, width_pt: f32) -> Vec<String> {
        let mut lines = Vec::new();
        let mut line = String::new();
        let mut used_pt = 0.0;
        for word in text.split_inclusive(' ') {
            if !line.is_empty() && used_pt + self.width_pt(word.trim_end(), style) > width_pt {
                lines.push(std::mem::take(&mut line));
                used_pt = 0.0;
            }
            for character in word.chars() {
                let advance_pt = self.width_pt(character.encode_utf8(&mut [0; 4]), style);
                if character != ' ' && !line.is_empty() && used_pt + advance_pt > width_pt {
                    lines.push(std::mem::take(&mut line));
                    used_pt = 0.0;
                }
                line.push(character);
                used_pt += advance_pt;
            }
        }
        lines.push(line);
        lines
            .iter()
            .map(|line| line.trim_end().to_owned())
            .filter(|line| !line.is_empty())
            .collect()
    }

    fn content(&mut self, page: &Page) -> Vec<u8> {
        let mut content = Content::new();
        content.set_line_width(0.5);
        for rule in &page.rules {
            content
                .set_stroke_gray(rule.gray)
                .move_to(rule.column.left, PAGE_HEIGHT_PT - rule.y)
                .line_to(rule.column.right, PAGE_HEIGHT_PT - rule.y)
                .stroke();
        }
        for text in &page.texts {
            let font = usize::from(text.style.is_bold);
            content
                .set_fill_gray(text.style.gray)
                .begin_text()
                .set_font(FONT_NAMES[font], text.style.size_pt)
                .next_line(text.x, PAGE_HEIGHT_PT - text.y)
                .show(Str(&self.0[font].encode(&text.content)))
                .end_text();
        }
        compressed(&content.finish())
    }
}

/// `language` is a tag such as `de`.
pub fn file(pages: &[Page], mut fonts: Fonts, title: &str, language: &str) -> Vec<u8> {
    let mut pdf = Pdf::new();
    let mut next_id = Ref::new(1);
    let tree_id = next_id.bump();
    let font_ids = [next_id.bump(), next_id.bump()];
    let page_ids: Vec<Ref> = pages.iter().map(|_| next_id.bump()).collect();
    pdf.catalog(next_id.bump())
        .pages(tree_id)
        .lang(TextStr(language));
    pdf.document_info(next_id.bump()).title(TextStr(title));
    pdf.pages(tree_id)
        .count(i32::try_from(pages.len()).expect("so many pages do not fit into memory"))
        .kids(page_ids.iter().copied());
    for (page, id) in pages.iter().zip(page_ids) {
        let content_id = next_id.bump();
        pdf.page(id)
            .parent(tree_id)
            .media_box(Rect::new(0.0, 0.0, PAGE_WIDTH_PT, PAGE_HEIGHT_PT))
            .contents(content_id)
            .resources()
            .fonts()
            .pairs(FONT_NAMES.into_iter().zip(font_ids));
        pdf.stream(content_id, &fonts.content(page))
            .filter(Filter::FlateDecode);
    }
    for (font, id) in fonts.0.iter().zip(font_ids) {
        font.embed(&mut pdf, id, &mut next_id);
    }
    pdf.finish()
}
