/** Names the package for lack of which Python has ended. All other words of a trainer stay at its site. */
export function describeMissingModule(lines: readonly string[]): string | undefined {
  const name = /ModuleNotFoundError: No module named '(\w{1,64})/u.exec(lines.join('\n'))?.[1];
  return name && `it lacks the Python package ${name}`;
}
