package guides_test

func engineFixtures() map[string]fixture {
	return map[string]fixture{}
}
