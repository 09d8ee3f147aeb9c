package guides_test

func operationsFixtures() map[string]fixture {
	return map[string]fixture{}
}
