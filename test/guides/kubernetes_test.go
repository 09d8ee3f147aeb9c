package guides_test

func kubernetesFixtures() map[string]fixture {
	return map[string]fixture{}
}
