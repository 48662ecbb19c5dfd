CREATE TABLE payments (invoice text PRIMARY KEY, amount integer NOT NULL);
