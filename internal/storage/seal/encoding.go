package seal

import (
	"encoding/json"
	"fmt"
)

// storedConfig is Config without its methods.
type storedConfig Config

// MarshalJSON stores Copies inside "sealed".
func (c Config) MarshalJSON() ([]byte, error) {
	if c.Type == Multi {
		var err error
		c.Sealed, err = json.Marshal(c.Copies)
		if err != nil {
			return nil, err
		}
	}
	return json.Marshal(storedConfig(c))
}

func (c *Config) UnmarshalJSON(data []byte) error {
	var stored storedConfig
	if err := json.Unmarshal(data, &stored); err != nil {
		return err
	}

	if stored.Type == Multi {
		if err := json.Unmarshal(stored.Sealed, &stored.Copies); err != nil {
			return fmt.Errorf("the list of seals is damaged: %w", err)
		}
		stored.Sealed = nil
	}

	*c = Config(stored)
	return nil
}
