/**
 * Probes with the connections a, b and c. A line is `a: SQL`, then perhaps `=> RESULT`: rows, or an SQLSTATE. Without
 * one, it must succeed. `a& SQL` is not awaited before the next line of a. `a! SQL` is a named prepared statement, and
 * `$last` in SQL is the latest result. `\heard` gives the payloads of notifications, and `\close` disconnects.
 */

/** Each probe begins with these. */
export const probeSchema = `drop schema public cascade; create schema public; grant usage on schema public to public;
  create table t (id int primary key, n int); insert into t values (1, 0), (2, 0);
  create table log (id int generated always as identity primary key, parent int references log); create sequence s;
  create function run(sql text) returns void language plpgsql as $$begin execute sql; end$$`;

/** Probes of a session's state. */
export const sessionProbes: Record<string, string> = {
  'currval and lastval': `
    a: insert into log default values
    b: select lastval() => 55000
    b: select 0 + currval('log_id_seq') => 55000
    b: insert into log default values; select setval('s', 70), nextval('s')
    a: select currval('log_id_seq'), lastval() => 1,1
    a: discard all
    b: select lastval() => 71
    b: \\close
    c: select lastval() => 55000`,
  'cached values of a sequence': `
    a: alter sequence s cache 10
    a: select nextval('s') => 1
    b: select nextval('s') => 11
    a: select nextval('s') => 2`,
  'the random seed': `
    a: select setseed(0.5); select random(); select random()
    a: create table drawn as select $last::float8 as x; select setseed(0.5); select random()
    b: select random() = x from drawn => false
    b: set seed = 0.1
    a: select random() = x from drawn => true`,
  'settings, role and search_path': `
    a: create role guest; set app.tenant = 'x'; set search_path = other; set time zone 'Asia/Tokyo'; set role guest
    b: select current_setting('app.tenant', true) is null, current_user = 'guest', count(*) from t => true,false,2
    b: select current_setting('app.tenant') => 42704
    a: select current_setting('app.tenant'), current_user, current_setting('timezone') => x,guest,Asia/Tokyo
    a: table t => 42P01
    a: reset app.tenant; select current_setting('app.tenant') = '' => true`,
  'temporary tables': `
    a: create temp table t as select 7 as n; create temp table mine ()
    b: select sum(n) from t => 0
    b: table mine => 42P01
    b: discard all
    a: select sum(n) from t => 7
    a: discard all`,
  'held cursors': `
    a: declare k cursor with hold for select id from t order by id
    b: fetch k => 34000
    b: close all
    a: fetch k => 1
    a: close k`,
  'prepared statements': `
    a: prepare p as select 1
    b: execute p => 26000
    b: prepare p as select 2
    a: execute p => 1
    a: \\close
    c: select count(*) from pg_prepared_statements => 0`,
  'process ids': `
    a: select pg_backend_pid()
    b: select pg_backend_pid() = $last => false`,
  LISTEN: `
    a: begin; listen kept; savepoint p; listen undone; rollback to p; commit
    b: select count(*) from pg_listening_channels() => 0
    a: select pg_listening_channels() => kept
    a: notify undone, 'no'; notify kept, 'yes'
    a: \\heard => yes
    b: \\heard =>`,
  'encodings, collations and deep JSON': `
    a: select convert_to('é', 'LATIN1')::text, convert_from('\\xe9', 'LATIN1') => \\xe9,é
    a: select 'a' < 'B' collate "unicode" => true
    a: select repeat('[', 200000)::jsonb => 54001
    a: select run($$select repeat('[', 200000)::json$$) => 54001
    b: select count(*) from t => 2`,
};

/** Probes of transactions that overlap, and of what they share. */
export const transactionProbes: Record<string, string> = {
  'the name of the database': `
    a: select current_database(), count(*) from app.public.t, pg_database where datname = 'app' => app,2`,
  'a cached plan': `
    a! select * from t where id = 1 => 1,0
    b: alter table t add more int
    a! select * from t where id = 1 => 0A000`,
  'a session changed by a function': `
    a: select run('set work_mem = 777'), run('listen inside'), run('create te' || 'mp table hidden ()')
    b: select current_setting('work_mem'), to_regclass('hidden') is null => 4MB,true
    a: notify inside, 'x'; table hidden; show work_mem => 777kB
    a: \\heard => x
    a: discard all`,
  'a lost update': `
    a! begin
    a! select n from t where id = 1 => 0
    b: update t set n = 5
    a! select n from t where id = 1 => 5
    a: update t set n = 1
    a: rollback
    b: select sum(n) from t => 10`,
  'now()': `
    a: begin; select now()::text
    b: create table began as select $last::timestamptz as at
    a: select now() = at, current_timestamp = at, statement_timestamp() > at from began => true,true,true`,
  'local settings and savepoints': `
    a: start transaction; set local work_mem = 100; set lock_timeout = 9000
    a! select set_config('app.user', 'o''hara', true)
    a: savepoint "P"; set local work_mem = 200 -- comment
    b: update t set n = 1; show work_mem => 4MB
    a: show work_mem => 200kB
    a: select 1 / 0 => 22012
    b: update t set n = 2
    a: select 1 => 25P02
    a: rollback to savepoint "P"
    b: update t set n = 3
    a: select current_setting('work_mem'), current_setting('app.user') => 100kB,o'hara
    a: commit
    b: show lock_timeout => 0
    a: select current_setting('work_mem'), current_setting('lock_timeout') => 4MB,9s`,
  'a failed transaction': `
    a: begin; select pg_advisory_xact_lock(1); update t set n = 1
    a: nonsense => 42601
    b: update t set n = n + 2; select pg_advisory_xact_lock(1)
    a! select 1 => 25P02
    a: commit
    a: select sum(n) from t => 4`,
  'isolation levels': `
    a: begin
    b: update t set n = 1
    a: set transaction isolation level repeatable read, read only
    b: update t set n = 2
    a: select max(n), current_setting('transaction_isolation') from t => 2,repeatable read
    b& update t set n = 3
    a: select max(n) from t => 2
    a: delete from t => 25006
    b: begin; table t
    c: update t set n = 4
    b: set transaction isolation level serializable => 25001`,
  'two transactions in one batch': `
    a: begin; update t set n = n + 1; set work_mem = 300; commit; begin read only
    b: update t set n = n + 1
    a: select max(n), current_setting('work_mem') from t => 2,300kB
    a: commit and chain
    b: table t
    a: delete from t => 25006`,
  'functions that write, lock, notify or open a cursor': `
    a: listen news; create function k() returns refcursor language plpgsql as $$declare k refcursor := 'k'; begin open k for select 7; return k; end$$
    a: begin; select run('update t set n = 1')
    b: select sum(n) from t => 0
    a: commit; begin; select run('select from t for update')
    b: select from t for update nowait => 55P03
    a: commit; begin; select run($$select pg_notify('news', 'x')$$)
    b: select sum(n) from t => 2
    a: commit; begin; select k()
    b: fetch k => 34000
    a: fetch k => 7
    a: commit
    a: \\heard => x`,
  'a notification during a transaction': `
    a: listen news
    a: begin
    b: notify news, 'x'
    a: table t
    a: \\heard =>`,
  'advisory locks of transactions': `
    a: begin; select pg_advisory_xact_lock(1); savepoint p; select run('select pg_advisory_xact_lock(2)')
    b: begin; select pg_try_advisory_xact_lock(1), pg_try_advisory_lock(2) => false,false
    a: rollback to p
    b: select pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(2) => false,true
    a: update t set n = 1
    c: select pg_try_advisory_xact_lock(1) => false
    b& select pg_advisory_xact_lock(1); select sum(n) from t => 2
    a: commit`,
  'an advisory lock after a write': `
    a: begin; select pg_advisory_xact_lock(1)
    b: begin
    b& insert into log default values returning id => 1
    a: commit
    b: select pg_advisory_xact_lock(1)`,
  'work beside a transaction that is a mutex': `
    a: begin; select pg_advisory_xact_lock(1)
    b: begin
    b: update t set n = 1
    b: commit`,
  'the table lock of a reader': `
    a: begin; table t
    b: alter table log add more int
    b: set lock_timeout = 20; truncate t => 55P03
    c: begin; lock t nowait => 55P03
    b& truncate t
    a: select count(*) from t => 2
    a: commit
    b: select count(*) from t => 0`,
  'a read beside a writer with a deferred trigger': `
    a: create function effects() returns text return concat(nextval('s'), pg_notify('news', 'x'), pg_backend_pid())
    a: create function audit() returns trigger language plpgsql as $$begin perform effects(); return null; end$$
    a: create constraint trigger k after update on t initially deferred for each row execute function audit()
    a: begin; update t set n = 1 where id = 1
    b: select sum(n) from t => 0
    b: select from t for update nowait => 55P03
    a: commit; select currval('s') => 1`,
  'the locks of a writer': `
    a: begin; insert into log default values returning id => 1
    a: insert into log (parent) values (1)
    a! update t set n = 1 where id = 1
    a: insert into t values (3, 0); notify news
    b: set lock_timeout = 20
    b! update t set n = 2 where id = 1 => 55P03
    b: insert into t values (3, 0) => 55P03
    b: select id from t where id = 1 for update skip locked =>
    c: begin
    c: select sum(n) from t => 0
    c& update t set n = n + 1 where id = 1 returning n => 2
    a: select pg_sleep(0.3)
    a: commit`,
};

/** Probes that real PostgreSQL passes, by the words with which Orrery refuses them. */
export const refusedProbes: Record<string, string> = {
  'temporary tables or held cursors of two connections': `
    a: create temp table x ()
    b: create temp table x ()`,
  'this conversion between encodings': `a: select convert_to('é', 'WIN1252')`,
  'ICU collations': `a: select 'ä' > 'z' collate "sv-x-icu" => true`,
  pg_terminate_backend: `
    a: select pg_backend_pid()
    b: select pg_terminate_backend($last) => true`,
  'a wait for an advisory or table lock after a write': `
    a: select pg_advisory_lock(1)
    b: begin; update t set n = 1
    b& select pg_advisory_lock(1)
    a: select pg_advisory_unlock(1)`,
  'waited for an open transaction': `
    a: begin; update t set n = 1 where id = 1
    b: update t set n = 1 where id = 2`,
};
