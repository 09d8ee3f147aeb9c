package cli

import (
	"context"
	"flag"
	"fmt"
)

func CompletionCommand() *Command {
	return &Command{
		Name: "completion", Synopsis: "Print a shell's tab completion script",
		Usage: "bash|zsh|fish", Min: 1, Max: 1, Output: Local,
		Help: `
Prints a script that completes commands, flags and paths. Load it in your shell's startup file:

    source <({cmd} bash)    # ~/.bashrc
    source <({cmd} zsh)     # ~/.zshrc
    {cmd} fish | source     # ~/.config/fish/config.fish`,
		Setup: func(*flag.FlagSet) Action {
			return func(_ context.Context, c *Call) error {
				script, ok := completionScripts()[c.Args[0]]
				if !ok {
					return Usagef("Unsupported shell: use bash, zsh or fish")
				}

				// The shell finds the binary in PATH, so a saved script still works after the binary has moved.
				program := c.Words[0]
				c.Println(fmt.Sprintf(script, program, program))
				return nil
			}
		},
	}
}

// completionScripts are format strings for the program's name and the binary to run.
func completionScripts() map[string]string {
	return map[string]string{"bash": bashCompletion, "zsh": zshCompletion, "fish": fishCompletion}
}

// bashCompletion lists files where one may stand, and adds no space after a folder. "complete -C" can do neither.
// Unlike zsh and fish, bash also asks for the target of a redirection, and inside "$(" and "<(".
const bashCompletion = `__complete_%[1]s() {
    mapfile -t COMPREPLY < <(COMP_LINE=${COMP_LINE:0:COMP_POINT} ` + envDescribe + `=1 %[2]s "$@")
    local files=
    [[ ${COMPREPLY-} == $'\tfiles' || ${3-} == *[\<\>] ]] && files=1
    [[ -z ${COMPREPLY-} && ${COMP_LINE:0:COMP_POINT} =~ [\$\<]\([^\)]*$ ]] && files=1
    if [[ $files ]]; then
        COMPREPLY=()
        compopt -o default
    elif [[ ${COMPREPLY-} == */ ]]; then
        compopt -o nospace
    fi
}
complete -F __complete_%[1]s %[1]s`

// zshCompletion runs the binary as it was typed, which need not be in PATH.
// Only our own words have descriptions, so names from the server never reach _describe, which interprets colons.
const zshCompletion = `(( $+functions[compdef] )) || { autoload -U compinit && compinit -i }
__complete_%[1]s() {
    local line ret=1
    local -a found described names
    found=(${(f)"$(COMP_LINE="${(j: :)words[1,CURRENT]}" ` + envDescribe + `=1 ${(Q)~words[1]} 2>/dev/null)"})
    compset -P 1 '-*='
    if [[ $found == $'\tfiles' ]]; then
        compset -P 1 '(|*=)@'
        _files
        return
    fi
    for line in ${found#$IPREFIX}; do
        if [[ $line == *$'\t'* ]]; then described+=(${line/$'\t'/:}); else names+=($line); fi
    done
    _describe %[1]s described && ret=0
    compadd -S '' -- ${(M)names:#*/} && ret=0
    compadd -- ${names:#*/} && ret=0
    return ret
}
compdef __complete_%[1]s %[1]s`

const fishCompletion = `function __complete_%[1]s
    set -l word (commandline -ct)
    set -lx COMP_LINE (string join ' ' -- (string escape -n -- (commandline -opc)) "$word")
    set -lx ` + envDescribe + ` 1
    set -l found (%[2]s 2>/dev/null)
    if test "$found" = \tfiles
        set -l parts (string match -r -- '^([^=]*=@|-[^=]*=|@|)(.*)' "$word")
        printf '%%s\n' "$parts[2]"(__fish_complete_path "$parts[3]")
    else
        string join \n -- $found
    end
end
complete -f -c %[1]s -a "(__complete_%[1]s)"`
