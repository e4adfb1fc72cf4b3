//! The file of a photo. Its format follows from its first bytes, never from what the sender says,
//! so that no page or script can be stored as a photo.

use hexcab_types::text_enum;
use imagesize::ImageSize;

/// Maximum size of a file. With the other fields, it fits into a gRPC message of 4 MiB.
pub const IMAGE_MAX_BYTES: usize = 3 << 20;
/// A phone's camera has 50. A browser needs 4 bytes for each pixel, however small the file is.
const MEGAPIXELS_MAX: usize = 64;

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
    #[error(
        "has {width} × {height} pixels, and the limit is {MEGAPIXELS_MAX} megapixels; make the photo smaller"
    )]
    TooManyPixels { width: usize, height: usize },
}

impl Image {
    /// Checks a file that somebody sends. It reads only the header.
    ///
    /// # Errors
    /// Those of [`Self::new`], or if the image has too many pixels or does not say how many.
    pub fn uploaded(content: Vec<u8>) -> Result<Self, InvalidImage> {
        let image = Self::new(content)?;
        let ImageSize { width, height } =
            imagesize::blob_size(&image.content).map_err(|_| InvalidImage::Format)?;
        if width.saturating_mul(height) > MEGAPIXELS_MAX * 1_000_000 {
            return Err(InvalidImage::TooManyPixels { width, height });
        }
        Ok(image)
    }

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
    fn an_upload_has_at_most_64_megapixels() {
        let headers = |side: u16| {
            let [high, low] = side.to_be_bytes();
            let [last_high, last_low] = (side - 1).to_be_bytes();
            [
                [
                    &b"\xff\xd8\xff\xc0\0\x11\x08"[..],
                    &[high, low].repeat(2),
                    &[3; 8],
                ]
                .concat(),
                [
                    &b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR"[..],
                    &[0, 0, high, low].repeat(2),
                ]
                .concat(),
                [
                    &b"RIFF....WEBPVP8X........"[..],
                    &[last_low, last_high, 0].repeat(2),
                ]
                .concat(),
            ]
        };
        for header in headers(8_000) {
            assert_eq!(Image::uploaded(header).err(), None);
        }
        for header in headers(8_001) {
            let too_many = InvalidImage::TooManyPixels {
                width: 8_001,
                height: 8_001,
            };
            assert_eq!(Image::uploaded(header.clone()).err(), Some(too_many));
            assert!(Image::new(header).is_ok(), "a stored photo stays readable");
        }
        let without_size = b"\xff\xd8\xff\xe0 and the rest of the file".to_vec();
        assert_eq!(
            Image::uploaded(without_size).err(),
            Some(InvalidImage::Format)
        );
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
