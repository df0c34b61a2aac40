"""The statements of a take. clients/node/statements.js has the same ones.

They have no placeholders, which differ between drivers, and no character that looks like one.
They need only claims 1, and the permissions to select and insert.
"""

import json

# The results of reserve(), by the id of their take. The setting ends with the transaction.
_RESULTS = "CAST(coalesce(nullif(current_setting('ticketd.results', true), ''), '{}') AS jsonb)"


def reserve(take_id: str, series: str, drafts: list[tuple[str | None, str | None]],
            skipped: list[str]) -> str:
    """Finds a reference for each key and date, and leaves no claim. A deleted claim still keeps the
    job away until the transaction ends. If the role may not delete, the block is rolled back.
    Errors do not abort the transaction, except for those that ask to repeat it."""
    given = {"series": series, "drafts": drafts, "skipped": dict.fromkeys(skipped)}
    return _block(f"""
        DECLARE
            given jsonb = {_json(given)};
            series_name text = given ->> 'series';
            skipped jsonb = given -> 'skipped';
            draft jsonb; candidate text; inserted text[]; chosen text[] = '{{}}'; result jsonb;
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
                FROM jsonb_populate_record(NULL::ticketd.claims, '{{}}') AS claims;
                DELETE FROM ticketd.claims WHERE reference = ANY (inserted);
            EXCEPTION
                WHEN transaction_rollback THEN RAISE;
                WHEN OTHERS OR query_canceled THEN result = coalesce(
                    result, jsonb_build_object('code', SQLSTATE, 'message', SQLERRM));
            END;
            PERFORM set_config('ticketd.results',
                ({_RESULTS} || jsonb_build_object('{take_id}', result))::text, true);
        END""")


def fetch(take_id: str) -> str:
    """Returns the result of reserve() once, or null in another transaction."""
    return f"""
        SELECT results ->> '{take_id}' AS result
        FROM {_RESULTS} AS results,
             set_config('ticketd.results', (results - '{take_id}')::text, true)"""


def claim(transaction: str, series: str, numbers: dict[str, str], has_numbers: bool) -> str:
    """Claims the references that are still free. Returns them, or null in another transaction."""
    column, value = (", taken_as", ", value") if has_numbers else ("", "")
    return f"""
        WITH claimed AS (
            INSERT INTO ticketd.claims (reference, series, state{column})
            SELECT key, {_json([series])} ->> 0, 'used'{value}
            FROM ticketd.commit_durably(), jsonb_each_text({_json(numbers)})
            WHERE {_is_in(transaction)}
            ON CONFLICT (reference) DO NOTHING RETURNING reference)
        SELECT CASE WHEN {_is_in(transaction)}
            THEN to_jsonb(ARRAY(SELECT reference FROM claimed))::text END AS result"""


def abort_if_claimed(transaction: str, references: list[str]) -> str:
    return _block(f"""
        BEGIN
            PERFORM FROM ticketd.claims WHERE state = 'used' AND {_is_in(transaction)}
                AND reference IN (SELECT jsonb_array_elements_text({_json(references)}));
            IF FOUND THEN RAISE 'a take has failed after its claim'; END IF;
        END""")


def fail(code: str, message: str) -> str:
    return _block(f"BEGIN RAISE SQLSTATE '{code}' USING MESSAGE = {_json([message])} ->> 0; END")


def _is_in(transaction: str) -> str:
    return f"pg_current_xact_id()::text = '{transaction}'"


def _json(value: object) -> str:
    """Hexadecimal digits mean the same to every driver, in every encoding."""
    digits = json.dumps(value, separators=(",", ":")).encode().hex()
    return f"convert_from(decode('{digits}', 'hex'), 'UTF8')::jsonb"


def _block(body: str) -> str:
    return "DO '" + body.replace("'", "''") + "'"
