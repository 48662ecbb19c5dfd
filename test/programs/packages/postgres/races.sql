create table tally (n int not null);
insert into tally values (0);
create table audit (id serial primary key);
create table jobs (id serial primary key, item text not null, done boolean not null default false);
create function read_locked() returns int language sql as 'select n from tally for update';
