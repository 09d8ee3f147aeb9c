package cli

// Colour is the escape sequence that selects a colour.
type Colour string

const (
	NoColour Colour = ""
	Red      Colour = "\x1b[31m"
	Green    Colour = "\x1b[32m"
	Yellow   Colour = "\x1b[33m"

	resetColour = "\x1b[0m"
)

// A Painter colours text, if it is true. Escape and align the text first, because both would treat the colour as text.
type Painter bool

// Unpainted leaves all text as it is.
const Unpainted Painter = false

func (p Painter) Paint(colour Colour, text string) string {
	if p == Unpainted || colour == NoColour {
		return text
	}
	return string(colour) + text + resetColour
}

// OutPainter returns the Painter for stdout.
func (sys IO) OutPainter() Painter { return sys.painter(sys.OutIsTerminal) }

func (sys IO) painter(isTerminal bool) Painter {
	if !isTerminal {
		return Unpainted
	}

	isDeclined := sys.Env("NO_COLOR") != "" || sys.Env("VAULT_CLI_NO_COLOR") != ""
	return Painter(!isDeclined && sys.Env("TERM") != "dumb")
}
