//! Puts the fleet's name, colour and logo into the apps for riders and drivers. A phone reads them
//! from the page, the manifest and the icons when it installs an app, before any script runs.

use std::path::Path;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_cities::Brand;
use hexcab_text::escaped;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

use crate::{cities::ShownCity, gateway::Gateway, pages::web::WebFile};

/// The name in the built files.
const PRODUCT: &str = "hexcab";
const LOGO_FILE: &str = "logo.png";
const LOGO_MAX_BYTES: u64 = 1 << 20;
/// On a colour with a lower relative luminance, white text has more contrast than black (WCAG 2).
const DARK_LUMINANCE: f64 = 0.179;

/// The fleet's version of a file, or `None` if that is the built one.
pub(super) async fn apply(gateway: &Gateway, path: &str, built: &WebFile) -> Option<WebFile> {
    let file = path
        .strip_prefix("ride/")
        .or_else(|| path.strip_prefix("drive/"))?;
    let city = gateway.shown_cities.iter().next()?;
    let content = match file {
        "index.html" => page(str::from_utf8(&built.content).ok()?, &city.rules().brand()).into(),
        "app.webmanifest" => manifest(&built.content, &city.rules().brand())?.to_string().into(),
        "brand.css" => style(&city.rules().brand())?.into(),
        "icon-192.png" | "icon-512.png" => logo(city).await?,
        "icon.svg" => format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 1 1"><image width="1" height="1" href="data:image/png;base64,{}"/></svg>"#,
            STANDARD.encode(logo(city).await?)
        )
        .into(),
        _ => return None,
    };
    Some(WebFile {
        etag: format!("\"{}\"", STANDARD.encode(Sha256::digest(&content))),
        content: content.into(),
        compressed: Vec::new(),
    })
}

fn page(built: &str, brand: &Brand) -> String {
    built.replace(PRODUCT, &escaped(&brand.name))
}

fn manifest(built: &[u8], brand: &Brand) -> Option<Value> {
    let mut manifest: Value = serde_json::from_slice(built).ok()?;
    for field in ["name", "short_name", "description"] {
        manifest[field] = manifest[field]
            .as_str()?
            .replace(PRODUCT, &brand.name)
            .into();
    }
    if !brand.colour.is_empty() {
        for field in ["theme_color", "background_color"] {
            manifest[field] = brand.colour.as_str().into();
        }
    }
    Some(manifest)
}

fn style(brand: &Brand) -> Option<String> {
    let [red, green, blue] = brand
        .rgb()?
        .map(|channel| ((f64::from(channel) / 255.0 + 0.055) / 1.055).powf(2.4));
    let luminance = 0.2126 * red + 0.7152 * green + 0.0722 * blue;
    let text = if luminance < DARK_LUMINANCE {
        "#ffffff"
    } else {
        "#000000"
    };
    Some(format!(
        "html:root {{ --brand: {0}; --on-brand: {text}; --step: {0}; --on-step: {text}; }}",
        brand.colour
    ))
}

async fn logo(city: &ShownCity) -> Option<Vec<u8>> {
    let path = Path::new(city.folder_or_id()).join(LOGO_FILE);
    if tokio::fs::metadata(&path).await.ok()?.len() <= LOGO_MAX_BYTES
        && let Ok(logo) = tokio::fs::read(&path).await
        && logo.starts_with(b"\x89PNG")
    {
        return Some(logo);
    }
    tracing::warn!(
        ?path,
        "the apps show no logo; save it as a readable PNG of at most 1 MB"
    );
    None
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn brand(colour: &str) -> Brand {
        serde_json::from_value(json!({"name": "A&B \"<Cabs>", "colour": colour})).unwrap()
    }

    #[test]
    fn the_name_stays_text() {
        let brand = brand("#003366");
        assert_eq!(
            page("<title>hexcab", &brand),
            "<title>A&amp;B &quot;&lt;Cabs&gt;"
        );
        let built = include_bytes!("../../../../web/rider/public/app.webmanifest");
        let manifest = manifest(built, &brand).unwrap();
        assert_eq!(manifest["short_name"], brand.name);
        assert_eq!(manifest["theme_color"], "#003366");
    }

    #[test]
    fn text_on_the_colour_is_readable() {
        for (colour, text) in [("#003366", "#ffffff"), ("#ffdd00", "#000000")] {
            assert!(
                style(&brand(colour))
                    .unwrap()
                    .contains(&format!("--on-brand: {text}"))
            );
        }
        assert_eq!(style(&brand("")), None);
    }
}
