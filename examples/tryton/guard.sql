-- Makes Tryton's invoices keep their numbers. See docs/invoices/guard.md.
CREATE UNIQUE INDEX IF NOT EXISTS ticketd_number ON account_invoice (sequence, number);
CREATE UNIQUE INDEX IF NOT EXISTS ticketd_reference ON account_invoice (ticketd_reference);
SELECT ticketd.guard('account_invoice', claims => true, reference => 'ticketd_reference',
                     series => '{sequence}');
