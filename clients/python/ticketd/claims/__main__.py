import sys

from ticketd.claims.command import main

sys.exit(main())
