-- Points after a take at which a posting waits, while the test holds the lock with that name.

CREATE FUNCTION gate() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pg_advisory_xact_lock_shared(hashtext(TG_NAME));
    RETURN NEW;
END $$;

CREATE TRIGGER storing_the_number BEFORE UPDATE OF number ON account_invoice
FOR EACH ROW EXECUTE FUNCTION gate();

CREATE CONSTRAINT TRIGGER committing AFTER UPDATE OF number ON account_invoice INITIALLY DEFERRED
FOR EACH ROW EXECUTE FUNCTION gate();

-- The setting gets one more character with each claim of the transaction.
CREATE TRIGGER between_two_takes BEFORE INSERT ON ticketd.claims FOR EACH ROW
WHEN (NEW.state = 'used' AND
      set_config('test.claims', concat(current_setting('test.claims', true), '+'), true) = '++')
EXECUTE FUNCTION gate();
