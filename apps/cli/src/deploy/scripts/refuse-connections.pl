# Makes listening sockets refuse connections for all processes that share them, which Node.js has no call for. The arguments are
# their descriptors. It uses only modules of Debian's perl-base.

use strict;
use warnings;
use IO::Select;
use Socket qw(SHUT_RD SOL_SOCKET SO_ACCEPTCONN);

for my $descriptor (@ARGV) {
    open(my $socket, "+<&=", $descriptor) or die "cannot open descriptor $descriptor: $!\n";
    next unless unpack("i", getsockopt($socket, SOL_SOCKET, SO_ACCEPTCONN));

    # A shutdown resets the connections that wait to be accepted, so the proxy gets about a second to accept them.
    my $waiting = IO::Select->new($socket);
    for (1 .. 1000) {
        last unless $waiting->can_read(0);
        select(undef, undef, undef, 0.001);    ## no critic (ProhibitSleepViaSelect)
    }
    shutdown($socket, SHUT_RD) or die "cannot shut the socket down: $!\n";
}
