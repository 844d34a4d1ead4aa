// Package pins keeps a backend's files readable for engines outside the cluster.
//
// A frontend asks for tablets at versions (list.go). Each file in the answer is then pinned for
// the user who asked, and can be opened by its table and name (registry.go). Nothing else can.
//
// A pin ends Limits.Keep after its last use. Listing the file again is a use; so are a renewal of
// one of its moments, and a read of any file that was last listed together with it. Those two
// keep it for Limits.MaxKeep after the last listing at most. A reader who asks every second has
// one pin for each file, not for each request: it records the first and the last moment at which
// the file was listed, and the file belongs to all moments in between.
//
// Most pins cost no space, because their tablet needs the file anyway. A file is retired once only
// pins keep it. A user who has too many pins or retired bytes loses the pins that were not used
// lately, oldest first, and is refused new ones if that is not enough (limits.go). Other users
// notice nothing. While a disk is nearly full, retired files go however they are used.
//
// Pins are in memory. After a restart readers find no file until the table is listed again, which
// gives the files of rowsets their old names. Serving those without a pin would rarely save a
// reader, since the files of recent rows and of deletes do not outlast the process.
package pins
