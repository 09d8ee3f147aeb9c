//go:build integration

package lifecycle

// fixedPlans together reach every action and scenario. A failed run's history lists its steps, which can be copied here.
// A step's position matters to checkInvariants, so empty steps keep the others in place.
func fixedPlans() map[string]plan {
	return map[string]plan{
		"rollbacks and restores": {
			Setup: setup{Nodes: 3, Seals: "shamir"},
			Steps: []step{
				{},
				{"write", 246022, quiet},
				{"rekey", 127071, busy},
				{},
				{"write", 207555, quiet},
				{"roll back", 233853, busy},
				{"back up to a bucket", 41136, busy},
				{"add a seal", 48129, quiet},
				{"skew the clock", 2436, quiet},
				{"lose all disks", 103066, busy},
				{"add a node", 216176, busy},
				{"roll back", 165640, quiet},
				{"remove a node", 49184, busy},
				{"revoke", 106621, quiet},
				{"lose all disks", 93580, quiet},
				{"back up to a directory", 235558, quiet},
			},
			Finish: trustReport,
		},
		// The generator of b1d21557 produced this from seed 1798709295. That release took the cluster's own past for a rival.
		"rollback after two restores": {
			Setup: setup{Nodes: 1, Seals: "static+shamir", RestoreBlock: true, OnChange: true},
			Steps: []step{
				{"revoke", 144289, quiet},
				{"back up to a bucket", 24398, quiet},
				{"rotate", 207036, quiet},
				{"lose all disks", 234303, quiet},
				{"remove a seal", 48845, quiet},
				{"lose all disks", 59208, quiet},
				{"back up to a directory", 242869, quiet},
				{"back up to a bucket", 178879, quiet},
				{"write", 11416, quiet},
				{"revoke", 275632, quiet},
				{"back up to a bucket", 77471, quiet},
				{"roll back", 204822, quiet},
				{"revoke", 73394, quiet},
				{"remove a seal", 227337, quiet},
				{"roll back", 43859, quiet},
				{"cut the power", 18232, quiet},
			},
			Finish: trustReport,
		},
		// The generator of 26039e57 began seed 1798951749 like this. For the second restore, the owner copies the snapshot that
		// the status last reported, and so passes over the one from a clean shutdown.
		"two restores in a row": {
			Setup: setup{Nodes: 3, Seals: "static", SelfInit: true, Schedules: []string{directory}},
			Steps: []step{
				{"lose all disks", 2494256, busy},
				{"lose all disks", 1356707, quiet},
			},
			Finish: awaitBehind,
		},
		// And seed 1798952025 like this. The doctor offered a restore with a placeholder for the drill's snapshot.
		"drill after a lost cluster has returned": {
			Setup: setup{Nodes: 1, Seals: "static", RestoreBlock: true, Schedules: []string{directory}},
			Steps: []step{
				{"roll back", 3075230, quiet},
				{"lose all disks", 5061306, quiet},
				{"power on a lost cluster", 2419303, busy},
				{"lose all disks", 2991599, busy},
				{},
				{drillAction, 815397, quiet},
			},
			Finish: checkSameData,
		},
		"lost node returns": {
			Setup: setup{Nodes: 1, Seals: "static", RestoreBlock: true, OnChange: true},
			Steps: []step{
				{"rotate a seal's key", 8607, quiet},
				{"roll back", 153096, quiet},
				{"rotate", 182988, busy},
				{},
				{},
				{"install again", 43316, quiet},
				{},
				{"cut the power", 174641, busy},
				{"add a seal", 105548, quiet},
				{"back up to a bucket", 29792, quiet},
				{"lose all disks", 188367, quiet},
				{"power on a lost cluster", 123277, quiet},
				{},
				{"rotate", 180162, quiet},
				{"cut the power", 90402, quiet},
				{"change an address", 154302, quiet},
			},
			Finish: trustReport,
		},
		"inherited directory": {
			Setup: setup{Nodes: 1, Seals: "static+shamir", RestoreBlock: true, Schedules: []string{directory}},
			Steps: []step{
				{},
				{"install again", 112580, quiet},
				{"add a node", 225202, quiet},
				{"write", 100796, quiet},
				{"roll back", 223600, quiet},
				{"lose all disks", 56892, quiet},
				{"remove a seal", 50282, quiet},
				{"roll back", 117753, quiet},
				{"back up to a directory", 27604, quiet},
				{"revoke", 246471, quiet},
				{"lose one disk", 75584, busy},
				{"remove a node", 122639, quiet},
				{"add a seal", 234501, quiet},
				{"back up to a directory", 112980, quiet},
				{"rotate a seal's key", 46915, quiet},
				{"rekey", 7829, quiet},
			},
			Finish: trustReport,
		},
		"self-initialization": {
			Setup: setup{Nodes: 3, Seals: "static", SelfInit: true, Schedules: []string{bucket}, OnChange: true},
			Steps: []step{
				{"rekey", 271324, quiet},
				{"lose all disks", 234445, quiet},
				{"rotate a seal's key", 102586, quiet},
				{"lose one disk", 68676, busy},
				{"start a test copy", 72094, quiet},
				{"back up to a bucket", 104288, quiet},
				{"add a node", 244759, quiet},
				{"rekey", 225963, quiet},
				{"roll back", 150862, quiet},
				{"start a test copy", 76668, quiet},
				{"revoke", 268993, quiet},
				{},
				{"install again", 61594, quiet},
				{"lose all disks", 222787, quiet},
				{"start a test copy", 258257, quiet},
				{"remove a node", 275499, quiet},
			},
			Finish: trustReport,
		},
		"maintenance": {
			Setup: setup{Nodes: 3, Seals: "shamir"},
			Steps: []step{
				{"step down", 0, busy},
				{"migrate the seal", 0, busy},
				{"seal", 0, busy},
				{"generate a root token", 0, quiet},
				{"downgrade and upgrade", 0, busy}, // all nodes
				{"stop the cluster", 1, busy},      // at once
			},
			Finish: checkSameData,
		},
		"old volumes": {
			Setup: setup{Nodes: 3, Seals: "static"},
			Steps: []step{
				{"revert one volume", 0, busy},    // a crash-consistent copy of the active node
				{"revert all volumes", 7, busy},   // the older majority first, after elections, with a longer log
				{"revert all volumes", 64, quiet}, // all start together
				{drillAction, 16, quiet},          // a trial of a clone, with changes
			},
			Finish: checkSameData,
		},
		"drills": {
			Setup: setup{Nodes: 1, Seals: "static", Schedules: []string{bucket}},
			Steps: []step{
				{drillAction, 12, quiet},  // a fresh clone with changes
				{drillAction, 24, quiet},  // an unchanged fresh clone, which uploads before and after production
				{drillAction, 27, quiet},  // an unchanged restore, likewise
				{drillAction, 50, quiet},  // an unchanged clone with a pending change, and then a restart
				{drillAction, 13, quiet},  // a stale clone with changes, which the owner discards
				{drillAction, 183, quiet}, // a restore with changes, while production has its own. The owner takes the copy's
			},
			Finish: checkSameData,
		},
		"bad disks": {
			Setup: setup{Nodes: 3, Seals: "static"},
			Steps: []step{
				{"fill a disk", 0, busy},     // of the active node
				{"damage a file", 0, busy},   // a table of the active node
				{"damage a file", 10, quiet}, // the log of a standby
				{breakAction, 0, busy},       // that of the active node turns read-only
			},
			Finish: checkSameData,
		},
		"obedient owner": {
			Setup: setup{Nodes: 3, Seals: "shamir"},
			Steps: []step{
				{identityAction, 15, busy},  // all nodes reboot with a file that is cut short
				{identityAction, 2, busy},   // that of the active node, while it runs
				{identityAction, 7, quiet},  // a standby reboots
				{identityAction, 40, quiet}, // its file is missing, and it has the directory of the last replacement
				{cutOffAction, 0, busy},     // the active node
			},
			Finish: checkSameData,
		},
		"wrong dates": {
			Setup: setup{Nodes: 3, Seals: "static", Schedules: []string{directory}, OnChange: true},
			Steps: []step{
				{dateAction, 3, busy},  // all nodes boot in 1970
				{dateAction, 7, quiet}, // the active node goes back to yesterday
				{dateAction, 2, busy},  // all nodes jump to next year
			},
			Finish: checkSameData,
		},
		"single disk": {
			Setup: setup{Nodes: 1, Seals: "static", Schedules: []string{bucket}},
			Steps: []step{
				{"edit a schedule", 1, quiet},
				{"revert all volumes", 24, busy}, // with backups before and after
				{"fill a disk", 0, quiet},
				{"damage a file", 8, quiet}, // the manifest, while the node is off
				{breakAction, 1, busy},      // it freezes
			},
			Finish: checkSameData,
		},
	}
}
