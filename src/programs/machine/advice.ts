/**
 * Advice for a program that looks for a server which the scenario lacks. It is shown beside the log and with a crash.
 * It is no line of the log, so it is not part of the trace.
 */
import { absentServers, adviseOnAbsentServer } from '../../kernel/user-code/program-chart.ts';

const postgresPort = 5_432;

/** Suggests what to do about a host name that belongs to no node. */
export function adviseOnName(name: string): string {
  const alias = `to let a role answer for ${name}, give this program \`hostAliases: { ${name}: ROLE }\``;
  const serverAdvice = adviseOnAbsentServer(name);
  return serverAdvice === undefined ? alias : `${serverAdvice}; ${alias}`;
}

/** For a port of the own machine on which nothing listens. Undefined if no well-known server has it. */
export function adviseOnLocalPort(port: number): string | undefined {
  const alias = (role: string): string => `give this program \`hostAliases: { 'localhost:${port}': ${role} }\``;
  if (port === postgresPort) {
    return `each node has its own localhost: for PostgreSQL, add \`postgres: 1\` to \`nodes\`, and ${alias('postgres')}`;
  }
  const server = absentServers.find((one) => one.port === port);
  return server && `${adviseOnAbsentServer(server.name)}; to reach a role at this port, ${alias('ROLE')}`;
}
