package guides_test

func basicFixtures() map[string]fixture {
	return map[string]fixture{}
}
