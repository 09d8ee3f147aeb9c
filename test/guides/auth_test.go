package guides_test

func authFixtures() map[string]fixture {
	return map[string]fixture{}
}
