-- The database of the tests. `wavetank init --record` writes this file again. sha256-a6a58c24095cb84b
-- PostgreSQL database dump
-- Dumped from database version 15

ALTER DATABASE :"DBNAME" OWNER TO "postgres";
GRANT CREATE ON DATABASE :"DBNAME" TO "postgres";

--
-- PostgreSQL database dump
--

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

SET default_table_access_method = heap;
CREATE TABLE public.items (
    id integer NOT NULL,
    stock integer NOT NULL
);


ALTER TABLE public.items OWNER TO postgres;
CREATE TABLE public.orders (
    id uuid NOT NULL,
    item integer NOT NULL,
    price text NOT NULL,
    note text
);


ALTER TABLE public.orders OWNER TO postgres;
ALTER TABLE ONLY public.items
    ADD CONSTRAINT items_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_pkey PRIMARY KEY (id);

ALTER TABLE ONLY public.orders
    ADD CONSTRAINT orders_item_fkey FOREIGN KEY (item) REFERENCES public.items(id);


--
-- PostgreSQL database dump complete
--

RESET ALL;
