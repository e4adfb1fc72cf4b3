//! The file of a photo. Its format follows from its first bytes, never from what the sender says,
//! so that no page or script can be stored as a photo.

use hexcab_types::text_enum;

/// Maximum size of a file. With the other fields, it fits into a gRPC message of 4 MiB.
pub const IMAGE_MAX_BYTES: usize = 3 << 20;

text_enum! {
    pub enum ImageFormat {
        Jpeg = "JPEG",
        Png = "PNG",
        Webp = "WEBP",
    }
}

#[derive(Clone, PartialEq, Eq)]
pub struct Image {
    format: ImageFormat,
    content: Vec<u8>,
}

/// Why a file is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum InvalidImage {
    #[error("the file is no JPEG, PNG or WebP image; save the photo in one of these formats")]
    Format,
    #[error("has more than {IMAGE_MAX_BYTES} bytes; make the photo smaller")]
    TooLarge,
}

impl Image {
    /// # Errors
    /// If the file is too large, or does not begin like one of the formats.
    pub fn new(content: Vec<u8>) -> Result<Self, InvalidImage> {
        if content.len() > IMAGE_MAX_BYTES {
            return Err(InvalidImage::TooLarge);
        }
        let is_webp = content.starts_with(b"RIFF") && content.get(8..15) == Some(&b"WEBPVP8"[..]);
        let format = if content.starts_with(b"\xff\xd8\xff") {
            ImageFormat::Jpeg
        } else if content.starts_with(b"\x89PNG\r\n\x1a\n") {
            ImageFormat::Png
        } else if is_webp {
            ImageFormat::Webp
        } else {
            return Err(InvalidImage::Format);
        };
        Ok(Self { format, content })
    }

    pub const fn format(&self) -> ImageFormat {
        self.format
    }

    pub fn content(&self) -> &[u8] {
        &self.content
    }

    pub fn into_content(self) -> Vec<u8> {
        self.content
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn format(content: &[u8]) -> Result<ImageFormat, InvalidImage> {
        Image::new(content.to_vec()).map(|image| image.format())
    }

    #[test]
    fn the_first_bytes_decide_the_format() {
        assert_eq!(format(b"\xff\xd8\xff\xe0"), Ok(ImageFormat::Jpeg));
        assert_eq!(format(b"\x89PNG\r\n\x1a\n"), Ok(ImageFormat::Png));
        assert_eq!(format(b"RIFF....WEBPVP8L"), Ok(ImageFormat::Webp));
        let others: [&[u8]; 7] = [
            b"",
            b"\xff\xd8",
            b"GIF89a",
            b"%PDF-1.7",
            b"<svg xmlns='http://www.w3.org/2000/svg'/>",
            b"RIFF....WAVEfmt ",
            b"RIFX....WEBPVP8L",
        ];
        for other in others {
            assert_eq!(format(other), Err(InvalidImage::Format), "{other:?}");
        }
    }

    #[test]
    fn the_size_is_limited() {
        let mut content = b"\xff\xd8\xff".to_vec();
        content.resize(IMAGE_MAX_BYTES, 0);
        assert_eq!(format(&content), Ok(ImageFormat::Jpeg));
        content.push(0);
        assert_eq!(format(&content), Err(InvalidImage::TooLarge));
    }
}
