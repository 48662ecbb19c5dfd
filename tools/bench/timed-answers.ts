/**
 * Loaded into the process of a hunt before its own code: each of its answers then says how much processor time it has
 * used.
 */
export interface ProcessorTime {
  /** Of the thread that makes the runs, and of all threads, those of compiler and garbage collector included. */
  readonly threadMs: number;
  readonly processMs: number;
}

const msOf = ({ user, system }: NodeJS.CpuUsage): number => (user + system) / 1_000;
const send = process.send!.bind(process);

process.send = (answer: object): boolean => {
  const used: ProcessorTime = { threadMs: msOf(process.threadCpuUsage()), processMs: msOf(process.cpuUsage()) };
  return send({ ...answer, used });
};
