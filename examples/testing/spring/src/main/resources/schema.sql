create table if not exists credits (payment text not null, account text not null, cents integer not null);
