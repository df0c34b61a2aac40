-- Claims let an application take a number from ticketd inside its own transaction.
-- For PostgreSQL 13 or later. It is safe to run this file again.
--
-- The transaction that stores a number inserts a claim for its reference. The job inserts the
-- same key before it voids a number. Only one of them can commit, so no clock decides.
--
-- A reference is APPLICATION.LIFE.DAY.DRAFT.ATTEMPT:
--   APPLICATION  keeps the job from judging the numbers of another database.
--   LIFE         changes whenever the database may have lost a commit. A missing claim proves a
--                rollback only within one life. Otherwise the number is doubtful.
--   DAY          keeps a reference from being used again after its claim was removed.
--   DRAFT        is a hash, so that a second attempt gets the number that the first one left.
--   ATTEMPT      counts up once an earlier reference of the draft is used or void.

-- CREATE SCHEMA IF NOT EXISTS needs CREATE on the database, even if the schema exists.
DO $$ BEGIN
    IF to_regnamespace('ticketd') IS NULL THEN
        CREATE SCHEMA ticketd;
    END IF;
END $$;
COMMENT ON SCHEMA ticketd IS 'claims, format 2';

-- The job counts the days, so a clock that jumps costs only one of them.
CREATE TABLE IF NOT EXISTS ticketd.application (
    is_only_row boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
    name        text NOT NULL CHECK (name ~ '^[A-Za-z0-9_-]{1,100}$'),
    day         integer NOT NULL DEFAULT 1,
    day_began   timestamptz NOT NULL DEFAULT now());

-- The row with the empty reference is the marker: see ticketd.life().
CREATE TABLE IF NOT EXISTS ticketd.claims (
    reference text COLLATE "C" PRIMARY KEY,
    series    text,
    state     text NOT NULL CHECK (state IN ('used', 'void', 'doubtful', 'marker')));

-- How far the job has read the register of each period.
CREATE TABLE IF NOT EXISTS ticketd.progress (
    series       text,
    period       text,
    last_line    jsonb,
    last_void    text,  -- a reference that the register must have as void
    changed_on   integer,
    own_numbers  bigint NOT NULL DEFAULT 0,
    witness      text,  -- a reference whose claim must exist
    PRIMARY KEY (series, period));

-- The application's numbers that are not known to be used, and are not void yet.
CREATE TABLE IF NOT EXISTS ticketd.unsettled (
    reference text COLLATE "C" PRIMARY KEY,
    series    text NOT NULL,
    period    text NOT NULL,
    place     bigint NOT NULL,  -- among the application's numbers of the period
    number    text NOT NULL,
    taken     timestamptz NOT NULL);

-- Migrates format 1, which lacks these columns.
-- No row is written, so the life goes on. ALTER waits for open transactions, so it runs only once.
DO $$ BEGIN
    PERFORM FROM pg_attribute
    WHERE attrelid = 'ticketd.claims'::regclass AND attname = 'claimed_by';
    IF NOT FOUND THEN
        ALTER TABLE ticketd.claims
            ADD IF NOT EXISTS claimed_by xid8,
            ADD IF NOT EXISTS taken_as text,  -- the number, if the application has recorded it
            ADD IF NOT EXISTS is_refused boolean;  -- the job has reported the refusal of its void
        ALTER TABLE ticketd.claims ALTER claimed_by SET DEFAULT pg_current_xact_id();
    END IF;
END $$;

INSERT INTO ticketd.application (name)
VALUES (regexp_replace(current_database(), '[^A-Za-z0-9_]', '-', 'g')
        || '-' || left(gen_random_uuid()::text, 8))
ON CONFLICT DO NOTHING;
INSERT INTO ticketd.claims VALUES ('', NULL, 'marker') ON CONFLICT DO NOTHING;

-- References --------------------------------------------------------------------------------------

CREATE OR REPLACE FUNCTION ticketd.hash(parts jsonb) RETURNS text LANGUAGE sql STABLE AS $$
    SELECT left(encode(sha256(convert_to(parts::text, 'UTF8')), 'hex'), 16)
$$;

-- The start time changes with a restart, a failover and restored files. The oid changes with a copy
-- of the database. The marker's xmin changes with anything that writes the claims again: a restored
-- dump, or rows that are deleted and copied back.
CREATE OR REPLACE FUNCTION ticketd.life() RETURNS text LANGUAGE plpgsql STABLE AS $$
DECLARE
    life text;
BEGIN
    SELECT ticketd.hash(jsonb_build_array(pg_postmaster_start_time() AT TIME ZONE 'UTC',
                                          pg_database.oid, claims.xmin::text))
    INTO life FROM ticketd.claims, ticketd.application, pg_database
    WHERE reference = '' AND datname = current_database();
    IF NOT FOUND THEN
        RAISE 'the tables in the schema ticketd have lost their rows'
            USING HINT = 'Finish the restore. In a new database, run: ticketd-claims install';
    END IF;
    RETURN life;
END $$;

CREATE OR REPLACE FUNCTION ticketd.is_from_this_life(reference text) RETURNS boolean
LANGUAGE sql STABLE AS $$
    SELECT split_part(reference, '.', 2) = ticketd.life()
$$;

CREATE OR REPLACE FUNCTION ticketd.day_of(reference text) RETURNS integer
LANGUAGE sql IMMUTABLE AS $$
    SELECT substring(split_part(reference, '.', 3) FROM '^[0-9]{1,9}$')::integer
$$;

-- Claims of earlier days are removed.
CREATE OR REPLACE FUNCTION ticketd.first_kept_day() RETURNS integer LANGUAGE sql STABLE AS $$
    SELECT day - 30 FROM ticketd.application
$$;

-- A crashed backend does not change the life, so it must not lose a commit.
CREATE OR REPLACE FUNCTION ticketd.commit_durably() RETURNS text LANGUAGE sql AS $$
    SELECT set_config('synchronous_commit', 'local', true)
    WHERE current_setting('synchronous_commit') = 'off'
$$;

-- For the application -----------------------------------------------------------------------------

-- Returns the reference for a take. Call this in the transaction that stores the number.
-- After a rollback, the same draft and date get the same reference, and so the same number.
CREATE OR REPLACE FUNCTION ticketd.claim(series text, draft text DEFAULT NULL,
                                         date date DEFAULT NULL)
RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    life text := ticketd.life();
    prefix text;
    attempt integer := 1;
BEGIN
    PERFORM ticketd.commit_durably();
    draft := coalesce(nullif(draft, ''), gen_random_uuid()::text);
    SELECT concat_ws('.', name, life, day, ticketd.hash(jsonb_build_array(series, draft, date)), '')
    INTO prefix FROM ticketd.application;
    LOOP
        INSERT INTO ticketd.claims VALUES (prefix || attempt, series, 'used')
        ON CONFLICT (reference) DO NOTHING;
        EXIT WHEN FOUND;
        attempt := attempt + 1;
    END LOOP;
    RETURN prefix || attempt;
END $$;

-- For the libraries: reserve, take, confirm -------------------------------------------------------
-- The argument has the id of the take's `transaction`, its `series`, and the `numbers` of the
-- references that it has reserved. In another transaction, a step does nothing and returns null.

-- Runs as the owner, because the application's role may only select and insert. It gets the
-- addresses of rows, because a search would make SERIALIZABLE transactions fail each other.
CREATE OR REPLACE FUNCTION ticketd.unclaim(own tid[]) RETURNS void LANGUAGE plpgsql
SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off AS $$
BEGIN
    DELETE FROM ticketd.claims
    WHERE ctid = ANY (own) AND claimed_by = pg_current_xact_id() AND taken_as IS NULL;
END $$;

-- Claims the references that are still free, and returns them.
CREATE OR REPLACE FUNCTION ticketd.confirm(take jsonb, OUT claimed jsonb) LANGUAGE plpgsql AS $$
BEGIN
    IF take ->> 'transaction' = pg_current_xact_id()::text THEN
        PERFORM ticketd.commit_durably() WHERE current_setting('synchronous_commit') = 'off';
        WITH inserted AS (
            INSERT INTO ticketd.claims (reference, series, state, taken_as)
            SELECT key, take ->> 'series', 'used', value FROM jsonb_each_text(take -> 'numbers')
            ON CONFLICT (reference) DO NOTHING RETURNING reference)
        SELECT coalesce(jsonb_agg(reference), '[]') INTO claimed FROM inserted;
    END IF;
END $$;

CREATE OR REPLACE FUNCTION ticketd.abort_if_claimed(take jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM ticketd.claims
    WHERE reference IN (SELECT jsonb_object_keys(take -> 'numbers'))
      AND claimed_by = pg_current_xact_id() AND claimed_by::text = take ->> 'transaction';
    IF FOUND THEN
        RAISE 'a take has failed after its claim';
    END IF;
END $$;

-- Raises an error that reserve() has returned.
CREATE OR REPLACE FUNCTION ticketd.fail(error jsonb) RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    RAISE USING ERRCODE = error ->> 'code', MESSAGE = error ->> 'message', HINT = error ->> 'hint';
END $$;

-- Finds the same references as claim() for the keys and dates in `drafts`, but leaves no claim.
-- A deleted claim still keeps the job away until the transaction ends.
-- Errors are returned, so that they do not abort the transaction.
-- The libraries look for this function, so it is created after the others.
CREATE OR REPLACE FUNCTION ticketd.reserve(take jsonb) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
    reserved jsonb := take -> 'numbers';
    draft jsonb;
    life text;
    today text;
    prefix text;
    attempt integer;
    address tid;
    inserted tid[];
    chosen text[] := '{}';
    hint text;
BEGIN
    IF take ->> 'transaction' <> pg_current_xact_id()::text THEN
        RETURN NULL;
    END IF;
    life := ticketd.life();
    SELECT concat_ws('.', name, life, day) INTO today FROM ticketd.application;
    FOR draft IN SELECT * FROM jsonb_array_elements(take -> 'drafts') LOOP
        prefix := today || '.' || ticketd.hash(jsonb_build_array(take -> 'series',
            coalesce(draft ->> 0, gen_random_uuid()::text), (draft ->> 1)::date)) || '.';
        attempt := 0;
        LOOP
            attempt := attempt + 1;
            CONTINUE WHEN reserved -> (prefix || attempt) IS NOT NULL;
            INSERT INTO ticketd.claims VALUES (prefix || attempt, take ->> 'series', 'used')
            ON CONFLICT (reference) DO NOTHING RETURNING ctid INTO address;
            EXIT WHEN FOUND;
        END LOOP;
        inserted := array_append(inserted, address);
        chosen := array_append(chosen, prefix || attempt);
    END LOOP;
    PERFORM ticketd.unclaim(inserted);
    RETURN jsonb_build_object('references', chosen);
EXCEPTION WHEN OTHERS OR query_canceled THEN
    GET STACKED DIAGNOSTICS hint = PG_EXCEPTION_HINT;
    RETURN jsonb_build_object('code', SQLSTATE, 'message', SQLERRM, 'hint', hint);
END $$;

-- For the job. Each call is a transaction of its own ----------------------------------------------

-- Keeps other jobs and restores out until the transaction ends. Claims do not wait for this lock.
CREATE OR REPLACE FUNCTION ticketd.begin_step() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM FROM ticketd.claims WHERE reference = '' FOR UPDATE;
    PERFORM ticketd.life(), ticketd.commit_durably();
END $$;

CREATE OR REPLACE FUNCTION ticketd.void_reason() RETURNS text LANGUAGE sql IMMUTABLE AS $$
    SELECT 'rolled back, never issued'
$$;

CREATE OR REPLACE FUNCTION ticketd.is_lost(witness text) RETURNS boolean LANGUAGE sql STABLE AS $$
    SELECT coalesce(ticketd.day_of(witness) >= ticketd.first_kept_day(), false)
           AND NOT EXISTS (SELECT FROM ticketd.claims WHERE reference = witness)
$$;

-- Records the lines of a register that follow `previous`. Returns false, and changes nothing, if
-- another job or a restore has moved the progress since the caller read it.
CREATE OR REPLACE FUNCTION ticketd.read_lines(in_series text, in_period text, previous jsonb,
                                              lines jsonb)
RETURNS boolean LANGUAGE plpgsql AS $$
DECLARE
    known ticketd.progress;
    line record;
BEGIN
    PERFORM ticketd.begin_step();
    -- Naming the key makes this fail while a restore has not built the index yet.
    INSERT INTO ticketd.progress VALUES (in_series, in_period)
    ON CONFLICT (series, period) DO NOTHING;
    SELECT * INTO known FROM ticketd.progress WHERE (series, period) = (in_series, in_period);
    IF known.last_line IS DISTINCT FROM previous THEN
        RETURN false;
    END IF;
    FOR line IN
        SELECT given.*, claims.state AS claim
        FROM jsonb_to_recordset(lines) AS given (number bigint, text text, reference text,
                                                 state text, reason text, "time" timestamptz)
        LEFT JOIN ticketd.claims USING (reference)
        WHERE split_part(reference, '.', 1) = (SELECT name FROM ticketd.application)
          AND (claims.state IS NOT NULL OR
               ticketd.day_of(reference) >= (SELECT ticketd.first_kept_day()))
        ORDER BY number
    LOOP
        IF line.state = 'issued' THEN
            known.own_numbers := known.own_numbers + 1;
            INSERT INTO ticketd.unsettled
            SELECT line.reference, in_series, in_period, known.own_numbers, line.text,
                   least(line.time, now())
            WHERE line.claim IS DISTINCT FROM 'used'
            ON CONFLICT (reference) DO UPDATE SET place = excluded.place, number = excluded.number;
        END IF;
        -- A void by the job proves that there was a claim, even if the database has forgotten it.
        IF (line.claim IS NOT NULL OR
            line.reason = ticketd.void_reason() AND ticketd.is_from_this_life(line.reference))
           AND NOT ticketd.is_lost(known.witness) THEN
            known.witness := line.reference;
        END IF;
    END LOOP;
    UPDATE ticketd.progress
    SET last_line = lines -> -1, changed_on = (SELECT day FROM ticketd.application),
        own_numbers = known.own_numbers, witness = known.witness
    WHERE (series, period) = (in_series, in_period);
    RETURN true;
END $$;

-- Makes the job read a series again, because its register was restored.
CREATE OR REPLACE FUNCTION ticketd.rewind(in_series text) RETURNS void LANGUAGE sql AS $$
    SELECT ticketd.begin_step();
    UPDATE ticketd.progress SET last_line = NULL, last_void = NULL WHERE series = in_series;
$$;

-- Inserts doubtful claims, so that no transaction can use these references. Returns those that had
-- no claim, or none if a transaction that claims one of them is still open.
CREATE OR REPLACE FUNCTION ticketd.fence(in_series text, wanted text[], OUT fenced text[])
LANGUAGE plpgsql SET lock_timeout = '2ms' AS $$
BEGIN
    WITH inserted AS (INSERT INTO ticketd.claims SELECT unnest(wanted), in_series, 'doubtful'
                      ON CONFLICT (reference) DO NOTHING RETURNING reference)
    SELECT array_agg(reference) INTO fenced FROM inserted;
EXCEPTION WHEN lock_not_available THEN
    fenced := NULL;
END $$;

-- Decides which unclaimed numbers are void, and which are doubtful. Returns null, or a sign that
-- the database has lost commits within this life. Such a sign ends the life, so all are doubtful.
CREATE OR REPLACE FUNCTION ticketd.judge(wait interval, in_a_row integer, OUT sign text)
LANGUAGE plpgsql AS $$
DECLARE
    run record;
    fenced text[];
    rolled_back text[];
    member text;
BEGIN
    PERFORM ticketd.begin_step();
    SELECT 'the claim of ' || witness || ' has disappeared'
    INTO sign FROM ticketd.progress WHERE ticketd.is_lost(witness);
    -- This life's unclaimed numbers that follow each other are judged together, so that all count.
    FOR run IN
        SELECT series, is_from_this_life, array_agg(reference) AS members
        FROM (SELECT *, ticketd.is_from_this_life(reference),
                     place - row_number() OVER (PARTITION BY series, period ORDER BY place) AS start
              FROM ticketd.unsettled
              WHERE NOT EXISTS (SELECT FROM ticketd.claims WHERE reference = unsettled.reference)
             ) AS unclaimed
        GROUP BY series, period, is_from_this_life,
                 CASE WHEN is_from_this_life THEN start ELSE place END
        HAVING max(taken) <= now() - wait OR NOT is_from_this_life
    LOOP
        fenced := ticketd.fence(run.series, run.members);
        CONTINUE WHEN fenced IS NULL OR NOT run.is_from_this_life;
        FOREACH member IN ARRAY fenced LOOP
            rolled_back := array_append(rolled_back, member);  -- || would copy the array
        END LOOP;
        IF cardinality(fenced) >= in_a_row THEN
            sign := cardinality(fenced) || ' numbers in a row have no claim in ' || run.series;
        END IF;
    END LOOP;
    IF sign IS NULL THEN
        UPDATE ticketd.claims SET state = 'void' WHERE reference = ANY (rolled_back);
    ELSE
        UPDATE ticketd.claims SET state = 'marker' WHERE reference = '';
        UPDATE ticketd.progress SET witness = NULL, last_line = NULL WHERE ticketd.is_lost(witness);
    END IF;
    DELETE FROM ticketd.unsettled USING ticketd.claims
    WHERE claims.reference = unsettled.reference AND state = 'used';
END $$;

-- Records a person's decision, 'used' or 'void', about numbers that the job has listed.
CREATE OR REPLACE FUNCTION ticketd.decide(in_series text, numbers text[], decision text)
RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    unlisted text;
BEGIN
    PERFORM ticketd.begin_step();
    WITH decided AS (
        UPDATE ticketd.claims SET state = decision FROM ticketd.unsettled
        WHERE claims.reference = unsettled.reference AND state <> 'used'
          AND unsettled.series = in_series AND number = ANY (numbers)
        RETURNING number)
    SELECT unnest(numbers) EXCEPT SELECT number FROM decided INTO unlisted;
    IF FOUND THEN
        RAISE USING MESSAGE = unlisted || ' is not a doubtful number of ' || in_series,
                    HINT = 'Nothing was changed. To list them, run: ticketd-claims settle';
    END IF;
    DELETE FROM ticketd.unsettled
    WHERE decision = 'used' AND series = in_series AND number = ANY (numbers);
END $$;

-- Call this when ticketd has voided the reference, or has lost it.
CREATE OR REPLACE FUNCTION ticketd.finish(settled text, is_void boolean) RETURNS void
LANGUAGE sql AS $$
    SELECT ticketd.begin_step();
    WITH finished AS (DELETE FROM ticketd.unsettled WHERE reference = settled RETURNING *)
    UPDATE ticketd.progress
    SET last_void = settled, changed_on = (SELECT day FROM ticketd.application) FROM finished
    WHERE is_void AND (progress.series, progress.period) = (finished.series, finished.period);
$$;

-- Does nothing until the day is over.
CREATE OR REPLACE FUNCTION ticketd.remove_old_claims() RETURNS void LANGUAGE plpgsql AS $$
BEGIN
    PERFORM ticketd.begin_step();
    UPDATE ticketd.application SET day = day + 1, day_began = now()
    WHERE now() - day_began NOT BETWEEN '-1 day' AND '1 day';
    IF FOUND THEN
        DELETE FROM ticketd.claims
        WHERE ticketd.day_of(reference) < (SELECT ticketd.first_kept_day())
          AND NOT EXISTS (SELECT FROM ticketd.unsettled WHERE reference = claims.reference);
    END IF;
END $$;
