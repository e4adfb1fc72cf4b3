-- By default, PostgreSQL stops compressing a row once it is below 2 kB. With these settings it compresses both the document and
-- the route, and moves no column out of a row that fits a page. Existing rows stay as they are.
ALTER TABLE receipts
    SET (toast_tuple_target = 128),
    ALTER document SET STORAGE MAIN,
    ALTER route SET STORAGE MAIN,
    ALTER page_key SET STORAGE MAIN,
    ALTER prefix SET STORAGE MAIN;
