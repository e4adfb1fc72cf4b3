//! Turns text into the glyphs of a font, and embeds the glyphs that were used.
//!
//! The font has Latin, Greek, Cyrillic, Hebrew and Arabic letters. Other scripts are spelled with Latin letters.

use std::collections::BTreeMap;

use pdf_writer::{
    Filter, Finish as _, Name, Pdf, Rect, Ref, Str,
    types::{CidFontType, FontFlags, SystemInfo, UnicodeCmap},
};
use sha2::{Digest as _, Sha256};
use subsetter::GlyphRemapper;
use ttf_parser::{Face, GlyphId};

use super::{compressed, direction};
use crate::spelling::spelled;

/// PDF measures glyphs in thousandths of the font's size.
const UNITS_PER_EM: f32 = 1000.0;

const IDENTITY: SystemInfo<'static> = SystemInfo {
    registry: Str(b"Adobe"),
    ordering: Str(b"Identity"),
    supplement: 0,
};

struct Glyph {
    id: GlyphId,
    character: char,
}

pub struct Font {
    name: &'static str,
    data: &'static [u8],
    face: Face<'static>,
    subset: GlyphRemapper,
    /// By the id of the glyph in the subset. With these, text can be searched and copied.
    characters: BTreeMap<u16, char>,
}

impl Font {
    pub fn regular() -> Self {
        Self::new("DejaVuSansCondensed", dejavu::sans_condensed::regular())
    }

    pub fn bold() -> Self {
        Self::new("DejaVuSansCondensed-Bold", dejavu::sans_condensed::bold())
    }

    fn new(name: &'static str, data: &'static [u8]) -> Self {
        Self {
            name,
            data,
            face: Face::parse(data, 0).expect("the built-in font is valid"),
            subset: GlyphRemapper::new(),
            characters: BTreeMap::new(),
        }
    }

    fn glyph(&self, character: char) -> Option<Glyph> {
        let id = self.face.glyph_index(character)?;
        Some(Glyph { id, character })
    }

    /// The text in the letters of this font.
    pub fn spell(&self, text: &str) -> String {
        spelled(text, |character| self.glyph(character).is_some())
    }

    fn glyphs(&self, text: &str) -> Vec<Glyph> {
        let line = self.spell(&direction::visual(&self.spell(text)));
        line.chars()
            .filter_map(|character| self.glyph(character))
            .collect()
    }

    fn scaled(&self, font_units: impl Into<f32>) -> f32 {
        font_units.into() * UNITS_PER_EM / f32::from(self.face.units_per_em())
    }

    fn advance(&self, glyph: GlyphId) -> f32 {
        self.scaled(self.face.glyph_hor_advance(glyph).unwrap_or_default())
    }

    pub fn width_pt(&self, text: &str, size_pt: f32) -> f32 {
        let glyphs = self.glyphs(text);
        let units: f32 = glyphs.iter().map(|glyph| self.advance(glyph.id)).sum();
        units * size_pt / UNITS_PER_EM
    }

    /// The string that shows the text on a page.
    pub fn encode(&mut self, text: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        for glyph in self.glyphs(text) {
            let id = self.subset.remap(glyph.id.0);
            self.characters.entry(id).or_insert(glyph.character);
            bytes.extend(id.to_be_bytes());
        }
        bytes
    }

    /// Writes the font as the object `id`, and takes the ids of its parts from `next_id`.
    pub fn embed(&self, pdf: &mut Pdf, id: Ref, next_id: &mut Ref) {
        let glyphs_id = next_id.bump();
        let descriptor_id = next_id.bump();
        let program_id = next_id.bump();
        let characters_id = next_id.bump();
        let program =
            subsetter::subset(self.data, 0, &self.subset).expect("the built-in font is valid");
        let name = self.subset_name(&program);
        let name = Name(name.as_bytes());

        pdf.type0_font(id)
            .base_font(name)
            .encoding_predefined(Name(b"Identity-H"))
            .descendant_font(glyphs_id)
            .to_unicode(characters_id);
        let advances = self
            .subset
            .remapped_gids()
            .map(|glyph| self.advance(GlyphId(glyph)));
        pdf.cid_font(glyphs_id)
            .subtype(CidFontType::Type2)
            .base_font(name)
            .system_info(IDENTITY)
            .font_descriptor(descriptor_id)
            .cid_to_gid_map_predefined(Name(b"Identity"))
            .widths()
            .consecutive(0, advances);
        pdf.font_descriptor(descriptor_id)
            .name(name)
            .flags(FontFlags::SYMBOLIC)
            .bbox(self.bounds())
            .italic_angle(0.0)
            .ascent(self.scaled(self.face.ascender()))
            .descent(self.scaled(self.face.descender()))
            .cap_height(self.scaled(self.face.ascender()))
            // PDF demands a stem width, which only a reader without the font would use.
            .stem_v(80.0)
            .font_file2(program_id);
        let length = i32::try_from(program.len()).expect("the built-in font is below 2 GB");
        pdf.stream(program_id, &compressed(&program))
            .filter(Filter::FlateDecode)
            .pair(Name(b"Length1"), length)
            .finish();

        let mut characters = UnicodeCmap::new(Name(b"Custom"), IDENTITY);
        for (glyph, character) in &self.characters {
            characters.pair(*glyph, *character);
        }
        pdf.cmap(characters_id, &characters.finish());
    }

    /// It begins with six capital letters that differ between subsets, so that a program that joins
    /// PDF files does not confuse them.
    fn subset_name(&self, program: &[u8]) -> String {
        let tag: String = Sha256::digest(program)
            .iter()
            .take(6)
            .map(|byte| char::from(b'A' + byte % 26))
            .collect();
        format!("{tag}+{}", self.name)
    }

    fn bounds(&self) -> Rect {
        let bounds = self.face.global_bounding_box();
        Rect::new(
            self.scaled(bounds.x_min),
            self.scaled(bounds.y_min),
            self.scaled(bounds.x_max),
            self.scaled(bounds.y_max),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_that_cannot_be_shown_are_spelled_with_latin_letters() {
        let font = Font::regular();
        for (text, shown) in [
            ("Łódź → Αθήνα, Київ", "Łódź → Αθήνα, Київ"),
            ("北京", "Bei Jing"),
            ("דן", "ןד"),
            ("بيت", "\u{fe96}\u{fef4}\u{fe91}"),
        ] {
            let glyphs = font.glyphs(text);
            let characters: String = glyphs.iter().map(|glyph| glyph.character).collect();
            assert_eq!(characters, shown);
        }
    }
}
