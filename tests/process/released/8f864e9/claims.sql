-- A dump of claims in format 1, which the library of 1.1.0 has written. Never edit it.
-- In the series `invoices`, 1 and 3 are used, 2 is void, and 4 was rolled back and is waiting.
SET check_function_bodies = false;
CREATE SCHEMA ticketd;
COMMENT ON SCHEMA ticketd IS 'claims, format 1';
CREATE FUNCTION ticketd.begin_step() RETURNS void
    LANGUAGE plpgsql
    AS $$
BEGIN
    PERFORM FROM ticketd.claims WHERE reference = '' FOR UPDATE;
    PERFORM ticketd.life(), ticketd.commit_durably();
END $$;
CREATE FUNCTION ticketd.claim(series text, draft text DEFAULT NULL::text, date date DEFAULT NULL::date) RETURNS text
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ticketd.commit_durably() RETURNS text
    LANGUAGE sql
    AS $$
    SELECT set_config('synchronous_commit', 'local', true)
    WHERE current_setting('synchronous_commit') = 'off'
$$;
CREATE FUNCTION ticketd.day_of(reference text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $_$
    SELECT substring(split_part(reference, '.', 3) FROM '^[0-9]{1,9}$')::integer
$_$;
CREATE FUNCTION ticketd.decide(in_series text, numbers text[], decision text) RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ticketd.fence(in_series text, wanted text[], OUT fenced text[]) RETURNS text[]
    LANGUAGE plpgsql
    SET lock_timeout TO '2ms'
    AS $$
BEGIN
    WITH inserted AS (INSERT INTO ticketd.claims SELECT unnest(wanted), in_series, 'doubtful'
                      ON CONFLICT (reference) DO NOTHING RETURNING reference)
    SELECT array_agg(reference) INTO fenced FROM inserted;
EXCEPTION WHEN lock_not_available THEN
    fenced := NULL;
END $$;
CREATE FUNCTION ticketd.finish(settled text, is_void boolean) RETURNS void
    LANGUAGE sql
    AS $$
    SELECT ticketd.begin_step();
    WITH finished AS (DELETE FROM ticketd.unsettled WHERE reference = settled RETURNING *)
    UPDATE ticketd.progress
    SET last_void = settled, changed_on = (SELECT day FROM ticketd.application) FROM finished
    WHERE is_void AND (progress.series, progress.period) = (finished.series, finished.period);
$$;
CREATE FUNCTION ticketd.first_kept_day() RETURNS integer
    LANGUAGE sql STABLE
    AS $$
    SELECT day - 30 FROM ticketd.application
$$;
CREATE FUNCTION ticketd.hash(parts jsonb) RETURNS text
    LANGUAGE sql STABLE
    AS $$
    SELECT left(encode(sha256(convert_to(parts::text, 'UTF8')), 'hex'), 16)
$$;
CREATE FUNCTION ticketd.is_from_this_life(reference text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT split_part(reference, '.', 2) = ticketd.life()
$$;
CREATE FUNCTION ticketd.is_lost(witness text) RETURNS boolean
    LANGUAGE sql STABLE
    AS $$
    SELECT coalesce(ticketd.day_of(witness) >= ticketd.first_kept_day(), false)
           AND NOT EXISTS (SELECT FROM ticketd.claims WHERE reference = witness)
$$;
CREATE FUNCTION ticketd.judge(wait interval, in_a_row integer, OUT sign text) RETURNS text
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ticketd.life() RETURNS text
    LANGUAGE plpgsql STABLE
    AS $$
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
CREATE FUNCTION ticketd.read_lines(in_series text, in_period text, previous jsonb, lines jsonb) RETURNS boolean
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ticketd.remove_old_claims() RETURNS void
    LANGUAGE plpgsql
    AS $$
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
CREATE FUNCTION ticketd.rewind(in_series text) RETURNS void
    LANGUAGE sql
    AS $$
    SELECT ticketd.begin_step();
    UPDATE ticketd.progress SET last_line = NULL, last_void = NULL WHERE series = in_series;
$$;
CREATE FUNCTION ticketd.void_reason() RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
    SELECT 'rolled back, never issued'
$$;
CREATE TABLE ticketd.application (
    is_only_row boolean DEFAULT true NOT NULL,
    name text NOT NULL,
    day integer DEFAULT 1 NOT NULL,
    day_began timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT application_is_only_row_check CHECK (is_only_row),
    CONSTRAINT application_name_check CHECK ((name ~ '^[A-Za-z0-9_-]{1,100}$'::text))
);
CREATE TABLE ticketd.claims (
    reference text NOT NULL COLLATE pg_catalog."C",
    series text,
    state text NOT NULL,
    CONSTRAINT claims_state_check CHECK ((state = ANY (ARRAY['used'::text, 'void'::text, 'doubtful'::text, 'marker'::text])))
);
CREATE TABLE ticketd.progress (
    series text NOT NULL,
    period text NOT NULL,
    last_line jsonb,
    last_void text,
    changed_on integer,
    own_numbers bigint DEFAULT 0 NOT NULL,
    witness text
);
CREATE TABLE ticketd.unsettled (
    reference text NOT NULL COLLATE pg_catalog."C",
    series text NOT NULL,
    period text NOT NULL,
    place bigint NOT NULL,
    number text NOT NULL,
    taken timestamp with time zone NOT NULL
);
INSERT INTO ticketd.application VALUES (true, 'shop-b7b6f6f8', 1, '2027-01-05 08:09:18.917094+00');
INSERT INTO ticketd.claims VALUES ('', NULL, 'marker');
INSERT INTO ticketd.claims VALUES ('shop-b7b6f6f8.e4be97d44e93eb87.1.13272d2f88d607df.1', 'invoices', 'used');
INSERT INTO ticketd.claims VALUES ('shop-b7b6f6f8.e4be97d44e93eb87.1.21a0d3fea26b98e5.1', 'invoices', 'void');
INSERT INTO ticketd.claims VALUES ('shop-b7b6f6f8.e4be97d44e93eb87.1.34744119042ef00a.1', 'invoices', 'used');
INSERT INTO ticketd.progress VALUES ('invoices', '', '{"text": "4", "time": "2027-01-05T08:09:19Z", "state": "issued", "number": 4, "reason": "", "reference": "shop-b7b6f6f8.e4be97d44e93eb87.1.d2012998edd1e17f.1"}', 'shop-b7b6f6f8.e4be97d44e93eb87.1.21a0d3fea26b98e5.1', 1, 4, 'shop-b7b6f6f8.e4be97d44e93eb87.1.34744119042ef00a.1');
INSERT INTO ticketd.unsettled VALUES ('shop-b7b6f6f8.e4be97d44e93eb87.1.d2012998edd1e17f.1', 'invoices', '', 4, '4', '2027-01-05 08:09:19+00');
ALTER TABLE ONLY ticketd.application
    ADD CONSTRAINT application_pkey PRIMARY KEY (is_only_row);
ALTER TABLE ONLY ticketd.claims
    ADD CONSTRAINT claims_pkey PRIMARY KEY (reference);
ALTER TABLE ONLY ticketd.progress
    ADD CONSTRAINT progress_pkey PRIMARY KEY (series, period);
ALTER TABLE ONLY ticketd.unsettled
    ADD CONSTRAINT unsettled_pkey PRIMARY KEY (reference);
RESET check_function_bodies;
