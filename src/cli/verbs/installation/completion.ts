/**
 * Generates completion scripts for shells: verbs, flags, and the values that a flag may have.
 *
 * A script contains all of them, so that the Tab key starts no process. The shell itself completes file
 * names. The function for bash also works in zsh, by zsh's own bashcompinit.
 */
import type { Command, Option } from 'commander';

/** A verb, or a subcommand such as `data fetch`, and its completions. */
interface Place {
  /** Empty for the program itself. */
  readonly path: readonly string[];
  readonly commands: readonly Command[];
  readonly options: readonly Option[];
  /** The possible values of its first argument, where there is a fixed set. */
  readonly values: readonly string[];
}

export function completionScript(program: Command, shell: 'bash' | 'zsh' | 'fish'): string {
  const places = placesOf(program, []);
  if (shell === 'fish') return fishScript(program.name(), places);
  const start =
    shell === 'zsh' ? 'autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n' : '';
  return start + bashScript(program.name(), places);
}

function placesOf(command: Command, path: readonly string[]): Place[] {
  const help = command.createHelp();
  const commands = help.visibleCommands(command);
  const options = help.visibleOptions(command);
  const values = command.registeredArguments[0]?.argChoices ?? [];
  return [
    { path, commands, options, values },
    ...values.map((value) => ({ path: [...path, value], commands: [], options, values: [] })),
    ...commands.flatMap((part) => placesOf(part, [...path, part.name()])),
  ];
}

/**
 * A place as the scripts name it: `/data/show`. They find it by appending each word of the line that leads to another
 * place.
 */
const keyOf = (path: readonly string[]): string => path.map((word) => `/${word}`).join('');

const keysOf = (places: readonly Place[]): string =>
  places
    .map(({ path }) => keyOf(path))
    .join(' ')
    .trim();

/**
 * Offers flags only for a word that begins with a dash. Where it offers nothing, `-o default` makes the shell offer
 * files.
 */
function bashScript(name: string, places: readonly Place[]): string {
  const offers = places.map(({ path, commands, options, values }) => {
    const known = [...commands.map((command) => command.name()), ...values];
    const withValue = options.filter(({ required, argChoices }) => required && argChoices === undefined);
    const choices = options.flatMap(({ long, argChoices }) =>
      argChoices ? `${long}) known='${argChoices.join(' ')}' ;;` : [],
    );
    const free = known.length > 0 && withValue.length > 0 ? [`${withValue.map(({ long }) => long).join('|')}) ;;`] : [];
    const flags = options.flatMap(({ long }) => long ?? []).join(' ');
    const cases = [...choices, ...free, `*) known='${known.join(' ')}' ;;`].join(' ');
    return `    '${keyOf(path)}') flags='${flags}'; case "$previous" in ${cases} esac ;;`;
  });
  return `_${name}() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD-1]}" known='' flags='' place='' at
  local places=' ${keysOf(places)} '
  for ((at = 1; at < COMP_CWORD; at++)); do
    [[ $places == *" $place/\${COMP_WORDS[at]} "* ]] && place="$place/\${COMP_WORDS[at]}"
  done
  [[ $previous == '=' ]] && previous="\${COMP_WORDS[COMP_CWORD-2]}"
  case "$place" in
${offers.join('\n')}
  esac
  [[ $current == -* ]] && known="$flags"
  COMPREPLY=($(compgen -W "$known" -- "$current"))
}
complete -o default -F _${name} ${name}`;
}

function fishScript(name: string, places: readonly Place[]): string {
  const lines = places.flatMap(({ path, commands, options, values }) => {
    const begin = `complete -c ${name} -n '__${name}_at "${keyOf(path)}"'`;
    return [
      ...commands.map((command) => `${begin} -f -a ${command.name()} -d ${quoted(command.description())}`),
      ...values.map((value) => `${begin} -f -a ${value}`),
      ...options
        .filter(({ long }) => long !== undefined)
        .map((option) => `${begin} -l ${option.long!.slice(2)}${fishValue(option)}`),
    ];
  });
  return `function __${name}_at
  set -l place ''
  for word in (commandline -opc)[2..]
    contains -- "$place/$word" ${keysOf(places)}; and set place "$place/$word"
  end
  test "$place" = "$argv[1]"
end
${lines.join('\n')}`;
}

function fishValue({ required, optional, argChoices, description }: Option): string {
  const value = argChoices === undefined ? (required ? ' -r -F' : '') : ` -x -a ${quoted(argChoices.join(' '))}`;
  return `${optional ? '' : value} -d ${quoted(description)}`;
}

/** A text quoted for fish. */
function quoted(text: string): string {
  return `'${text.replaceAll(/['\\]/gu, String.raw`\$&`)}'`;
}
