/** The queries to the catalog of the tests' database. Each row is JSON. */

export interface CatalogTable {
  /** Its name in a request file. */
  readonly key: string;
  /** Its name after `from`. */
  readonly from: string;
  readonly columns: readonly string[];
  readonly isReadable: boolean;
  /** Whether row-level security hides rows from this session. */
  readonly isRestricted: boolean;
  readonly bytes: number;
}

const isOwn = (catalog: string, oid: string): string =>
  `n.nspname !~ '^(pg_|information_schema$)'
    and not exists (select from pg_depend where classid = '${catalog}'::regclass and objid = ${oid} and deptype = 'e')`;

const keyOf = (oid: string): string =>
  `(select case when s.nspname = 'public' and r.relname not like '%.%' then r.relname::text
      when s.nspname like '%.%' then format('%I.%s', s.nspname, r.relname) else s.nspname || '.' || r.relname end
    from pg_class r join pg_namespace s on s.oid = r.relnamespace where r.oid = coalesce(pg_partition_root(${oid})::oid, ${oid}))`;

/** Gives a `CatalogTable` for each table. */
export const TABLES = `select json_build_object('key', ${keyOf('c.oid')},
    'from', format('%s%I.%I', case c.relkind when 'r' then 'only ' end, n.nspname, c.relname),
    'columns', array(select attname from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '' order by attnum),
    'isReadable', has_schema_privilege(n.oid, 'usage') and has_table_privilege(c.oid, 'select'),
    'isRestricted', row_security_active(c.oid),
    'bytes', coalesce((select sum(pg_table_size(relid)) from pg_partition_tree(c.oid)), pg_table_size(c.oid), 0))
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'p') and not c.relispartition and ${isOwn('pg_class', 'c.oid')} order by n.nspname, c.relname`;

/** Gives the `Identity`. Older versions of PGlite work in `template1`. `counts` changes if a test adds a constraint or the like to the same tables. */
export const IDENTITY = `select json_build_object('user', session_user, 'name', replace(current_database(), 'template1', 'postgres'),
  'major', current_setting('server_version_num')::int / 10000, 'hasPolicies', exists (select from pg_policy),
  'counts', array[${['constraint', 'index', 'trigger', 'policy', 'rewrite', 'proc'].map((name) => `(select count(*) from pg_${name})`).join()}])`;

export interface Identity {
  readonly user: string;
  readonly name: string;
  readonly major: number;
  readonly hasPolicies: boolean;
  readonly counts: readonly number[];
}

/** Gives a `Definition` for each table, view and function. */
export const DEFINITIONS = `select json_build_object('schema', n.nspname, 'name', c.relname, 'isFunction', false,
    'isVisible', pg_table_is_visible(c.oid), 'key', case when c.relkind in ('r', 'p') then ${keyOf('c.oid')} end,
    'code', concat(case when c.relkind in ('v', 'm') then pg_get_viewdef(c.oid) end,
      (select string_agg(concat(pg_get_expr(polqual, c.oid), ';', pg_get_expr(polwithcheck, c.oid)), ';') from pg_policy where polrelid = c.oid)),
    'onWrite', concat_ws(';',
      (select string_agg(tgfoid::regproc::text || '()', ';') from pg_trigger where tgrelid = c.oid and not tgisinternal),
      (select string_agg(pg_get_ruledef(oid), ';') from pg_rewrite where ev_class = c.oid and ev_type <> '1'),
      (select string_agg(pg_get_expr(adbin, c.oid), ';') from pg_attrdef where adrelid = c.oid),
      (select string_agg(pg_get_constraintdef(oid), ';') from pg_constraint where conrelid = c.oid and contype = 'c')),
    'needs', array(select ${keyOf('confrelid')} from pg_constraint where conrelid = c.oid and contype = 'f'
      union select ${keyOf('inhrelid')} from pg_inherits where inhparent = c.oid),
    'referrers', array(select json_build_object('key', ${keyOf('conrelid')},
        'columns', array(select attname from pg_attribute where attrelid = c.oid and attnum = any(confkey)))
      from pg_constraint where confrelid = c.oid and contype = 'f'))
  from pg_class c join pg_namespace n on n.oid = c.relnamespace where c.relkind in ('r', 'p', 'v', 'm') and ${isOwn('pg_class', 'c.oid')}
  union all select json_build_object('schema', n.nspname, 'name', p.proname, 'isFunction', true, 'isVisible', pg_function_is_visible(p.oid),
    'key', null, 'code', coalesce(nullif(p.prosrc, ''), pg_get_functiondef(p.oid)), 'onWrite', '', 'needs', '[]'::json, 'referrers', '[]'::json)
  from pg_proc p join pg_namespace n on n.oid = p.pronamespace where p.prokind in ('f', 'p') and ${isOwn('pg_proc', 'p.oid')}`;

/** Gives `schema table name` for each foreign key, the oldest first. */
export const FOREIGN_KEYS = `select to_json(concat_ws(' ', nspname, relname, conname))
  from pg_constraint k join pg_class c on c.oid = conrelid join pg_namespace n on n.oid = relnamespace where contype = 'f' order by k.oid`;

/** The settings that decide what concurrent statements do, and how text is read. */
const DECISIVE = `name in ('default_transaction_isolation', 'default_transaction_deferrable', 'default_transaction_read_only',
  'lock_timeout', 'statement_timeout', 'idle_in_transaction_session_timeout', 'deadlock_timeout', 'standard_conforming_strings')`;
/** The recorder's own timeouts hide that a value is from the driver, which will send it in the simulator too. */
const OWN_TIMEOUTS_OFF = ['lock', 'statement', 'idle_in_transaction_session']
  .map((name) => `set local ${name}_timeout to default;`)
  .join(' ');

/** Gives a name and a definition for all that the simulated database must share with that of the tests. Both are asked this. */
export const outlineFor = (role: string): string => `set local search_path = pg_catalog;
  with own as (select c.oid, relrowsecurity, format('%s.%s', nspname, relname) as label from pg_class c join pg_namespace n on n.oid = relnamespace
    where relkind in ('r', 'p', 'v', 'm') and ${isOwn('pg_class', 'c.oid')})
  select format('column %s.%s', label, attname), concat_ws(' ', format_type(atttypid, atttypmod), case when attnotnull then 'not null' end,
      case attgenerated when 's' then 'stored' when 'v' then 'virtual' end)
    from own join pg_attribute on attrelid = own.oid where attnum > 0 and not attisdropped
  union all select format('constraint %s of %s', conname, label), case contype when 'c' then 'CHECK' else pg_get_constraintdef(k.oid) end
    from own join pg_constraint k on conrelid = own.oid where contype <> 'n' and conparentid = 0
  union all select format('index %s', indexrelid::regclass), regexp_replace(pg_get_indexdef(indexrelid), ' WHERE .*', ' WHERE ...')
    from own join pg_index on indrelid = own.oid where indisunique
  union all select format('trigger %s of %s', tgname, label), format('%s, mode %s', tgfoid::regproc, tgenabled)
    from own join pg_trigger on tgrelid = own.oid where not tgisinternal
  union all select format('policy %s of %s', polname, label), case when relrowsecurity then 'on' else 'off' end from own join pg_policy on polrelid = own.oid
  union all select 'extension ' || extname, 'installed' from pg_extension;
  ${OWN_TIMEOUTS_OFF} select 'setting ' || name, coalesce(
      (select split_part(pair, '=', 2) from pg_db_role_setting, unnest(setconfig) pair where split_part(pair, '=', 1) = name
        and setdatabase in (0, (select oid from pg_database where datname = current_database()))
        and setrole in (0, (select oid from pg_roles where rolname = ${role})) order by setrole desc, setdatabase desc limit 1),
      case source when 'client' then boot_val else reset_val end)
    from pg_settings where ${DECISIVE}`;

/** Gives the `Surroundings`: what `pg_dump` leaves out, because it belongs to the server. */
export const SURROUNDINGS = `${OWN_TIMEOUTS_OFF}
  with recursive here as (select oid, datdba from pg_database where datname = current_database()),
  me as (select oid from pg_roles where rolname = session_user),
  used(oid) as (select oid from me union select datdba from here
    union select refobjid from pg_shdepend where dbid = (select oid from here) and refclassid = 'pg_authid'::regclass
    union select roleid from pg_auth_members join used on member = used.oid)
  select json_build_object('owner', (select pg_get_userbyid(datdba) from here),
    'mayCreate', has_database_privilege(session_user, current_database(), 'create'),
    'roles', array(select json_build_object('name', rolname,
        'rights', concat_ws(' ', case when rolsuper then 'SUPERUSER' end, case when rolbypassrls then 'BYPASSRLS' end,
          case when rolcreatedb then 'CREATEDB' end, case when rolcreaterole then 'CREATEROLE' end, case when not rolinherit then 'NOINHERIT' end, 'LOGIN'),
        'memberOf', array(select distinct pg_get_userbyid(roleid) from pg_auth_members where member = r.oid order by 1))
      from pg_roles r where oid in (select oid from used) and rolname !~ '^pg_' order by rolname),
    'settings', array(select name || '=' || reset_val from pg_settings where ${DECISIVE} and source <> 'client' and reset_val <> boot_val)
      || array(select unnest(setconfig) from pg_db_role_setting
      where setdatabase in (0, (select oid from here)) and setrole = 0 order by setdatabase),
    'roleSettings', array(select unnest(setconfig) from pg_db_role_setting
      where setdatabase in (0, (select oid from here)) and setrole = (select oid from me) order by setdatabase),
    'materialized', array(select format('%s.%I', relnamespace::regnamespace, relname) from pg_class where relkind = 'm' and relispopulated order by oid))`;
