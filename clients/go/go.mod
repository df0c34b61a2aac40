module ticketd

go 1.19
