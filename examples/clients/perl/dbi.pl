# Writes, reads and browses through DBI, with statements prepared by the client and by the server.
#
#   perl dbi.pl [host [port]]
use strict;
use warnings;
use utf8;
use DBI;

my $host = shift // '127.0.0.1';
my $port = shift // 9030;

sub text { join "\n", map { join '|', map { $_ // 'NULL' } @$_ } @{ $_[0] } }

sub check {
    my ($what, $got, $want) = @_;
    die "$what:\n", text($got), "\nwant:\n", text($want), "\n" if text($got) ne text($want);
}

my @rows = ([1, "it's \\ 😀", '1.50', '2024-02-29 12:00:00'], [2, undef, undef, undef]);
for my $server (0, 1) {
    my $db = DBI->connect("DBI:mysql:host=$host;port=$port;mysql_server_prepare=$server", 'root', '',
        { RaiseError => 1, PrintError => 0, mysql_enable_utf8mb4 => 1 });
    $db->do($_) for 'DROP DATABASE IF EXISTS perl', 'CREATE DATABASE perl', 'USE perl',
        'CREATE TABLE t (id INT NOT NULL, name VARCHAR(50), price DECIMAL(9,2), at DATETIME) DUPLICATE KEY(id) DISTRIBUTED BY HASH(id) BUCKETS 3';

    my $insert = $db->prepare('INSERT INTO t VALUES (?, ?, ?, ?)');
    for my $end ('rollback', 'commit') {
        $db->begin_work;
        $insert->execute(@$_) for @rows;
        $db->$end;
    }
    check 'rows', $db->selectall_arrayref('SELECT * FROM t WHERE id >= ? ORDER BY id LIMIT ?', undef, 1, 10), \@rows;
    check 'table_info', $db->table_info(undef, 'perl', '%')->fetchall_arrayref([1, 2, 3]), [['perl', 't', 'TABLE']];
    check 'column_info', $db->column_info(undef, 'perl', 't', '%')->fetchall_arrayref([3, 5, 10]),
        [['id', 'INT', 0], ['name', 'VARCHAR', 1], ['price', 'DECIMAL', 1], ['at', 'DATETIME', 1]];
    check 'primary_key', [[$db->primary_key(undef, 'perl', 't')]], [[]];
    check 'foreign_key_info', $db->foreign_key_info(undef, undef, undef, undef, 'perl', 't')->fetchall_arrayref, [];
    eval { $db->selectall_arrayref('SELECT nothing FROM t') };
    check 'the code of an unknown column', [[$db->err]], [[1054]];
    $db->ping or die "ping failed\n";
    $db->do('DROP DATABASE perl');
    $db->disconnect;
}
print "perl: rows and metadata agree\n";
