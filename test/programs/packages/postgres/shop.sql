create table lists (items text[] not null);
insert into lists values ('{}');
create table orders (item text not null, key text unique);
create table seats (number int not null, item text not null);
