create table if not exists product (
  id bigint primary key,
  name text not null,
  cents int not null,
  fencing_token bigint not null default 0
);
insert into product values (1, 'tea', 350), (2, 'coffee', 490) on conflict do nothing;
create table if not exists sale_order (
  id text primary key,
  product bigint not null references product
);
