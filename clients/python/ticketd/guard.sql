-- The guard makes a table keep its numbers: SELECT ticketd.guard('invoices');
-- For PostgreSQL 13 or later. It is safe to run this file again.

-- CREATE SCHEMA IF NOT EXISTS needs CREATE on the database, even if the schema exists.
DO $$ BEGIN
    IF to_regnamespace('ticketd') IS NULL THEN
        CREATE SCHEMA ticketd;
    END IF;
END $$;

-- The arguments are `claims`, and then the columns: the number, the reference, and any that choose
-- the series. They are only names, because columns in a trigger's definition block ALTER TYPE.
CREATE OR REPLACE FUNCTION ticketd.guard_row() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    stored text[];
    written text[];
BEGIN
    EXECUTE (SELECT format('SELECT ARRAY[%s], ARRAY[%s]',
                           string_agg(format('($1).%I::text', name), ', '),
                           string_agg(format('($2).%I::text', name), ', '))
             FROM unnest(TG_ARGV[1:]) AS name)
    INTO stored, written USING OLD, NEW;
    IF stored = written THEN
        RETURN NULL;
    ELSIF stored[1] <> '' THEN
        RAISE integrity_constraint_violation USING
            MESSAGE = format('ticketd: a stored number and its reference never change: %s in %I',
                             stored[1], TG_TABLE_NAME),
            HINT = 'Cancel the document, keep its row, and issue a new one.';
    ELSIF coalesce(written[1], '') = '' OR current_setting('ticketd.entering', true) = 'on' OR
          -- Every dump of pg_dump sets these two. It may load this table before the claims.
          current_setting('search_path') = '' AND
          current_setting('check_function_bodies') = 'off' THEN
        RETURN NULL;
    ELSIF array_position(written, NULL, 3) IS NOT NULL THEN  -- a unique index would ignore the row
        RAISE integrity_constraint_violation USING
            MESSAGE = format('ticketd: a new number needs its series: %s in %I',
                             written[1], TG_TABLE_NAME);
    ELSIF TG_ARGV[0]::boolean THEN
        PERFORM FROM ticketd.claims
        WHERE reference = written[2] AND state = 'used' AND claimed_by = pg_current_xact_id()
          AND (taken_as IS NULL OR taken_as = written[1]);
        IF NOT FOUND THEN
            RAISE integrity_constraint_violation USING
                MESSAGE = format('ticketd: a new number needs its claim: %s in %I',
                                 written[1], TG_TABLE_NAME),
                HINT = 'Take the number in this transaction, and store it with its reference. '
                       'After a rollback, take again. To enter an old or a lost document, first '
                       'run: SET LOCAL ticketd.entering = on';
        END IF;
    END IF;
    RETURN NULL;
EXCEPTION WHEN undefined_column THEN
    RAISE undefined_column USING MESSAGE = 'ticketd: ' || SQLERRM,
        HINT = 'After you rename a column, call ticketd.guard() with its new name.';
END $$;

-- Fails unless an index makes the column unique within a series. It may leave out NULL and ''.
CREATE OR REPLACE FUNCTION ticketd.require_unique(documents regclass, name text, series text[])
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    listed text := (SELECT string_agg(quote_ident(each), ', ') FROM unnest(series || name) AS each);
BEGIN
    EXECUTE format('SELECT %s FROM %s LIMIT 0', listed, documents);  -- names a missing column
    PERFORM FROM pg_index
    WHERE indrelid = documents AND indisunique AND indisvalid
      AND indkey[:indnkeyatts - 1] <@ ARRAY(
          SELECT attnum FROM pg_attribute
          WHERE attrelid = documents AND attname = ANY (series || name))
      AND (indpred IS NULL OR
           regexp_replace(replace(pg_get_expr(indpred, indrelid), '(' || quote_ident(name), '?'),
                          '::text|[() ]', '', 'g') IN ('?ISNOTNULL', '?<>''''', 'NOT?='''''));
    -- A unique index needs the partition keys of all levels. An expression has no attname.
    IF NOT FOUND AND EXISTS (
        SELECT FROM pg_partition_tree(documents) JOIN pg_partitioned_table ON partrelid = relid
        CROSS JOIN unnest(partattrs::int2[]) AS key
        LEFT JOIN pg_attribute ON attrelid = relid AND attnum = key
        WHERE attname IS NULL OR attname <> ALL (series || name)) THEN
        RAISE invalid_table_definition USING
            MESSAGE = format('ticketd: %I must be unique within a series, but the partition key '
                             'of %s allows no such index. Guard each partition instead',
                             name, documents),
            HINT = 'Numbers are then unique only within a partition. See docs/invoices/guard.md';
    ELSIF NOT FOUND THEN
        RAISE invalid_table_definition USING
            MESSAGE = format('ticketd: %I must be unique within a series. Run: '
                             'CREATE UNIQUE INDEX ON %s (%s)', name, documents, listed),
            HINT = format('If drafts have an empty text there, add: WHERE %I <> ''''', name);
    END IF;
END $$;

-- Guards a table, or replaces its guard. `series` has the columns that choose a row's series.
CREATE OR REPLACE FUNCTION ticketd.guard(documents regclass, claims boolean DEFAULT false,
                                         number text DEFAULT 'number',
                                         reference text DEFAULT 'reference',
                                         series text[] DEFAULT '{}')
RETURNS regclass LANGUAGE plpgsql SET client_min_messages = warning AS $$
DECLARE
    arguments text := (SELECT string_agg(quote_literal(each), ', ')
                       FROM unnest(ARRAY[(claims IS TRUE)::text, number, reference] || series) each);
BEGIN
    PERFORM ticketd.require_unique(documents, number, series),
            ticketd.require_unique(documents, reference, series);
    PERFORM FROM pg_attribute
    WHERE attrelid = to_regclass('ticketd.claims') AND attname = 'claimed_by';
    IF claims AND NOT FOUND THEN
        RAISE invalid_table_definition USING
            MESSAGE = 'ticketd: the claims are missing or too old. Run: ticketd-claims install';
    END IF;
    -- Each deployment may call this, and replacing a trigger locks the table.
    PERFORM FROM pg_trigger
    WHERE tgrelid = documents AND tgname = 'ticketd_guard' AND tgenabled IN ('O', 'A')
      AND strpos(pg_get_triggerdef(oid), 'guard_row(' || arguments || ')') > 0
      -- Each partition has a copy of the trigger, which can be disabled on its own.
      AND NOT EXISTS (SELECT FROM pg_partition_tree(documents) JOIN pg_trigger ON tgrelid = relid
                      WHERE tgname = 'ticketd_guard' AND tgenabled NOT IN ('O', 'A'));
    IF NOT FOUND THEN
        -- AFTER sees what other triggers and ON CONFLICT have made of the row.
        EXECUTE format('DROP TRIGGER IF EXISTS ticketd_guard ON %1$s;
                        CREATE TRIGGER ticketd_guard AFTER INSERT OR UPDATE OR DELETE ON %1$s
                        FOR EACH ROW EXECUTE FUNCTION ticketd.guard_row(%2$s)',
                       documents, arguments);
    END IF;
    RETURN documents;
END $$;
