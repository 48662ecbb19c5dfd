CREATE TABLE payments (item text, token text);
