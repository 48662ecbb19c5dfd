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
  const start = shell === 'zsh' ? 'autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n' : '';
  return start + bashScript(program.name(), places);
}

function placesOf(command: Command, path: readonly string[]): Place[] {
  const help = command.createHelp();
  const commands = help.visibleCommands(command);
  const values = command.registeredArguments[0]?.argChoices ?? [];
  const place: Place = { path, commands, options: help.visibleOptions(command), values };
  return [place, ...commands.flatMap((part) => placesOf(part, [...path, part.name()]))];
}

function bashScript(name: string, places: readonly Place[]): string {
  const words = places.map(({ path, commands, options, values }) => {
    const known = [...commands.map((command) => command.name()), ...values, ...options.flatMap(({ long }) => long ?? [])];
    return `    ${patternOf(path)}) words='${known.join(' ')}' ;;`;
  });
  const values = places.flatMap(({ path, options }) =>
    options.filter(({ argChoices }) => argChoices !== undefined).map(({ long, argChoices }) =>
      `    ${patternOf([...path, long!])}) words='${argChoices!.join(' ')}' ;;`));
  // The first words that are not flags select the entry: at most three levels of verbs.
  return `_${name}() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD-1]}" words='' place=''
  [[ $COMP_CWORD -gt 1 ]] && place="\${COMP_WORDS[1]}"
  [[ $COMP_CWORD -gt 2 && " ${nestedVerbs(places, 1).join(' ')} " == *" $place "* ]] && place="$place \${COMP_WORDS[2]}"
  [[ $COMP_CWORD -gt 3 && "/${nestedVerbs(places, 2).join('/')}/" == *"/$place/"* ]] && place="$place \${COMP_WORDS[3]}"
  case "$place" in
${words.join('\n')}
  esac
  case "$place $previous" in
${values.join('\n')}
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _${name} ${name}`;
}

function patternOf(path: readonly string[]): string {
  return `'${path.join(' ')}'`;
}

function nestedVerbs(places: readonly Place[], depth: number): string[] {
  return places.filter(({ path, commands }) => path.length === depth && commands.length > 0).map(({ path }) => path.join(' '));
}

function fishScript(name: string, places: readonly Place[]): string {
  const lines = places.flatMap(({ path, commands, options, values }) => {
    const seen = path.map((word) => `__fish_seen_subcommand_from ${word}`);
    const begin = `complete -c ${name} -n '${seen.length === 0 ? '__fish_use_subcommand' : seen.join('; and ')}'`;
    return [
      ...commands.map((command) => `${begin} -f -a ${command.name()} -d ${quoted(command.description())}`),
      ...values.map((value) => `${begin} -f -a ${value}`),
      ...options.filter(({ long }) => long !== undefined).map((option) => `${begin} -l ${option.long!.slice(2)}${fishValue(option)}`),
    ];
  });
  return lines.join('\n');
}

function fishValue({ required, optional, argChoices, description }: Option): string {
  const value = argChoices === undefined ? (required ? ' -r' : '') : ` -x -a ${quoted(argChoices.join(' '))}`;
  return `${optional ? '' : value} -d ${quoted(description)}`;
}

/** A text quoted for fish. */
function quoted(text: string): string {
  return `'${text.replaceAll(/['\\]/gu, String.raw`\$&`)}'`;
}
