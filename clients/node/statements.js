// The statements of a take. The Python library has the same ones, and explains them in
// claims/statements.py.
"use strict";

const RESULTS =
  "CAST(coalesce(nullif(current_setting('ticketd.results', true), ''), '{}') AS jsonb)";

function reserve(takeId, series, drafts, skipped) {
  const given = { series, drafts, skipped: Object.fromEntries(skipped.map((it) => [it, null])) };
  return block(`
    DECLARE
      given jsonb = ${json(given)};
      series_name text = given ->> 'series';
      skipped jsonb = given -> 'skipped';
      draft jsonb; candidate text; inserted text[]; chosen text[] = '{}'; result jsonb;
    BEGIN
      BEGIN
        FOR draft IN SELECT jsonb_array_elements(given -> 'drafts') LOOP
          LOOP
            candidate = ticketd.claim(series_name, draft ->> 0, (draft ->> 1)::date);
            inserted = array_append(inserted, candidate);
            EXIT WHEN skipped -> candidate IS NULL;
          END LOOP;
          chosen = array_append(chosen, candidate);
        END LOOP;
        result = jsonb_build_object(
          'references', chosen, 'transaction', pg_current_xact_id()::text,
          'has_numbers', to_jsonb(claims) -> 'taken_as' IS NOT NULL)
        FROM jsonb_populate_record(NULL::ticketd.claims, '{}') AS claims;
        DELETE FROM ticketd.claims WHERE reference = ANY (inserted);
      EXCEPTION
        WHEN transaction_rollback THEN RAISE;
        WHEN OTHERS OR query_canceled THEN result = coalesce(
          result, jsonb_build_object('code', SQLSTATE, 'message', SQLERRM));
      END;
      PERFORM set_config('ticketd.results',
        (${RESULTS} || jsonb_build_object('${takeId}', result))::text, true);
    END`);
}

function fetch(takeId) {
  return `
    SELECT results ->> '${takeId}' AS result
    FROM ${RESULTS} AS results,
      set_config('ticketd.results', (results - '${takeId}')::text, true)`;
}

function claim(transaction, series, numbers, hasNumbers) {
  const [column, value] = hasNumbers ? [", taken_as", ", value"] : ["", ""];
  return `
    WITH claimed AS (
      INSERT INTO ticketd.claims (reference, series, state${column})
      SELECT key, ${json([series])} ->> 0, 'used'${value}
      FROM ticketd.commit_durably(), jsonb_each_text(${json(numbers)})
      WHERE ${isIn(transaction)}
      ON CONFLICT (reference) DO NOTHING RETURNING reference)
    SELECT CASE WHEN ${isIn(transaction)}
      THEN to_jsonb(ARRAY(SELECT reference FROM claimed))::text END AS result`;
}

function abortIfClaimed(transaction, references) {
  return block(`
    BEGIN
      PERFORM FROM ticketd.claims WHERE state = 'used' AND ${isIn(transaction)}
        AND reference IN (SELECT jsonb_array_elements_text(${json(references)}));
      IF FOUND THEN RAISE 'a take has failed after its claim'; END IF;
    END`);
}

function fail(code, message) {
  return block(`BEGIN RAISE SQLSTATE '${code}' USING MESSAGE = ${json([message])} ->> 0; END`);
}

function isIn(transaction) {
  return `pg_current_xact_id()::text = '${transaction}'`;
}

function json(value) {
  const digits = Buffer.from(JSON.stringify(value)).toString("hex");
  return `convert_from(decode('${digits}', 'hex'), 'UTF8')::jsonb`;
}

function block(body) {
  return `DO '${body.replaceAll("'", "''")}'`;
}

module.exports = { abortIfClaimed, claim, fail, fetch, reserve };
