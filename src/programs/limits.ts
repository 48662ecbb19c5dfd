/** The upper bounds of programs. The guide and the reference of programs state those that a user can meet. */
export const programLimits = {
  /** The inputs of one incarnation that are kept, so that a checkpoint of it can be restored. */
  journalBytesMax: 128 * 1024 * 1024,
  /** Processes that stay in memory for one node id. `--pure` and `--twice` step two of them in turn. */
  processesOfNodeMax: 2,
  /** Kinds of observations whose latest data the state of a node shows. */
  summaryKindsMax: 16,
  /** The file of one bundle in a run folder. */
  storedBundleBytesMax: 64 * 1024 * 1024,
  /** An image: the modules and folders of a project that is taken whole, all of its files, and one run of `tsc`. */
  ownModulesMax: 2_000,
  ownFoldersMax: 10_000,
  imageBytesMax: 256 * 1024 * 1024,
  compileMsMax: 600_000,
  /** Scripts and wrappers that call each other in a start script. */
  scriptDepthMax: 32,
  /** Bundles that are kept between commands. */
  cachedBundlesMax: 256,
  /** Images of PostgreSQL with a schema that are kept between commands. Each has about 20 MB. */
  cachedImagesMax: 8,
  /** Hashes of passwords that are kept in memory. */
  cachedHashesMax: 16_384,
  /** Turns of the event loop in one step. A loop that has more to do goes on after `busyPauseUs`. */
  turnsPerStepMax: 256,
  busyPauseUs: 1_000,
  /** What a connection holds for a program that does not read, before its writer has to wait. */
  receiveBufferBytes: 512 * 1024,
  /** A segment fits into a frame. The unacknowledged segments are few compared with the world's send queue. */
  segmentBytesMax: 60_000,
  segmentsInFlightMax: 64,
  /** A fragment of a datagram fits into the default `network.mtu`. */
  fragmentBytes: 900,
  /** Datagrams whose fragments a machine keeps while it waits for the rest. */
  partialDatagramsMax: 64,
  /** Different lines that Orrery itself adds to the log of one incarnation. */
  notesMax: 100,
  /** Pieces of advice on absent servers, for one incarnation. */
  adviceMax: 5,
  /** Paths that a program has missed, and that are looked for in its project. */
  missingPathsMax: 16_384,
  /** One printed observation, and one line of the log. A longer line is cut. */
  observationBytesMax: 1024 * 1024,
  logLineLengthMax: 8_192,
  observationDepthMax: 24,
  /** Observations in one step, and the lines and characters of the log of one incarnation; each for one stream. */
  observationsPerStepMax: 10_000,
  logLinesMax: 50_000,
  logLengthMax: 16 * 1024 * 1024,
  /** The lines that a program printed in the step of its crash, which the verdict shows. */
  crashLinesMax: 10,
  /** The contents of all files of a node, unless its disk is smaller; its files and folders; its open files. */
  fileBytesMax: 512 * 1024 * 1024,
  filesMax: 250_000,
  openFilesMax: 65_536,
  /** A change of a file is safe without fsync after this time, or once later changes weigh this much. */
  writeBackUs: 30_000_000,
  unwrittenBytesMax: 64 * 1024 * 1024,
  /** The memory of SQLite in one process, and the statements that one connection keeps compiled. */
  sqliteMemoryBytesMax: 1024 * 1024 * 1024,
  sqliteStatementsMax: 1_024,
  /** What `files` names, all together. */
  dataFilesMax: 4_096,
  dataFileBytesMax: 16 * 1024 * 1024,
  /** Calls by HTTP: one answer, the redirects of one call, and the unanswered calls of one node. */
  answerBytesMax: 16 * 1024 * 1024,
  redirectsMax: 10,
  openCallsMax: 4_096,
} as const;
