-- The list for `ticketd series import`, `check` and `resume`. It has no column `state`, because a
-- canceled invoice stays in Tryton's books with its number.
SELECT used.name AS series, ticketd_reference AS reference, number,
       coalesce(accounting_date, invoice_date) AS date
FROM account_invoice AS invoice JOIN ir_sequence_strict AS used ON used.id = invoice.sequence
WHERE invoice.type = 'out';
