//! Saves what the customers and the bookkeeper get.

use std::path::Path;

use hexcab_testkit::SmtpServer;

use super::CITY_ID;
use crate::customers::Office;

const BOOKS: [&str; 7] = [
    "sales",
    "shifts",
    "documents",
    "open_items",
    "journal",
    "datev",
    "quickbooks",
];
/// The folders of the books, with the last day of each. The school is overdue on 23 December.
const PERIODS: [(&str, &str); 2] = [("2026-11", "30"), ("2026-12", "23")];

pub async fn save_all(office: &Office<'_>, mail: &SmtpServer, folder: &Path) {
    save_invoices(office, &folder.join("invoices")).await;
    save_mails(mail, &folder.join("mail"));
    for (month, last_day) in PERIODS {
        let period = format!("city={CITY_ID}&from={month}-01&to={month}-{last_day}");
        for file in BOOKS {
            let path = format!("/v1/operator/books/file?{period}&file={file}");
            // DATEV offers only files whose names begin like this.
            let prefix = if file == "datev" { "EXTF_" } else { "" };
            let saved = folder.join(format!("books/{month}/{prefix}{file}.csv"));
            save(&saved, &office.download(&path).await);
        }
    }
}

async fn save_invoices(office: &Office<'_>, folder: &Path) {
    let listed = office.get("invoices").await;
    let invoices = listed["invoices"].as_array().expect("invoices");
    for invoice in invoices {
        let number = invoice["number"].as_str().expect("a number");
        let url = invoice["url"].as_str().expect("a page");
        let page = office.download(url).await;
        save(&folder.join(format!("{number}.html")), &page);
        for format in ["pdf", "csv", "xml"] {
            let file = office
                .download(&format!("{url}/file?format={format}"))
                .await;
            save(&folder.join(format!("{number}.{format}")), &file);
        }
    }
}

fn save_mails(server: &SmtpServer, folder: &Path) {
    for (number, mail) in (1..).zip(server.received()) {
        // SMTP doubles a full stop at the beginning of a line.
        let lines: Vec<&str> = mail
            .lines
            .iter()
            .map(|line| line.strip_prefix('.').unwrap_or(line))
            .collect();
        let text = lines.join("\r\n");
        save(&folder.join(format!("{number:02}.eml")), text.as_bytes());
    }
}

pub fn save(file: &Path, content: &[u8]) {
    std::fs::create_dir_all(file.parent().expect("a folder")).unwrap();
    std::fs::write(file, content).unwrap();
}
