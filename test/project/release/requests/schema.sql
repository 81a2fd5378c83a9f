create table items (id int primary key, stock int not null);
create table orders (id uuid primary key, item int not null references items, price text not null, note text);
