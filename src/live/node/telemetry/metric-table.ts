/**
 * The table of all metrics of live nodes: name, meaning, and optional label.
 *
 * Names follow the rules of Prometheus: the program first, base units, and `_total` for counters. Labels have
 * few values that are known beforehand, such as kinds of messages, and never a node, a round or an address.
 */
export interface MetricRow {
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly about: string;
  readonly label?: 'kind' | 'reason' | 'role';
}

export const metricTable = {
  orrery_node_info: { type: 'gauge', label: 'role', about: 'Always 1; its label says which role the node has.' },
  orrery_lives_total: { type: 'counter', about: 'Starts of the node with this folder, including this one.' },
  orrery_inputs_total: {
    type: 'counter',
    label: 'kind',
    about: 'Inputs that the actor has handled, messages by their kinds.',
  },
  orrery_frames_sent_total: { type: 'counter', label: 'kind', about: 'Frames that were sent.' },
  orrery_frames_sent_bytes_total: { type: 'counter', about: 'Bytes of those frames, with the blobs that they name.' },
  orrery_frames_hindered_total: {
    type: 'counter',
    label: 'reason',
    about: 'Frames that did not simply arrive, such as lost ones.',
  },
  orrery_rejected_total: { type: 'counter', label: 'reason', about: 'Input from peers that was rejected.' },
  orrery_http_refused_total: {
    type: 'counter',
    label: 'reason',
    about: 'Requests and connections that the control server refused.',
  },
  orrery_step_duration_seconds: { type: 'histogram', about: 'Time from an input to its last command.' },
  orrery_save_duration_seconds: { type: 'histogram', about: 'Time from a save command to the answer of the disk.' },
  orrery_saves_failed_total: { type: 'counter', label: 'reason', about: 'Saves that failed.' },
  orrery_task_duration_seconds: { type: 'histogram', about: 'Time from a compute command to its result.' },
  orrery_tasks_failed_total: { type: 'counter', about: 'Computations that were refused or failed.' },
  orrery_peers_connected: { type: 'gauge', about: 'Connected peers.' },
  orrery_mailbox_inputs: { type: 'gauge', about: 'Inputs that wait for the actor.' },
  orrery_last_step_timestamp_seconds: { type: 'gauge', about: 'When the actor handled its last input.' },
  orrery_clock_behind_peers_seconds: {
    type: 'gauge',
    about: 'How far the clock of this machine is behind those of its peers.',
  },
  process_start_time_seconds: { type: 'gauge', about: 'When the process began.' },
  process_cpu_seconds_total: { type: 'counter', about: 'Processor time of the process.' },
  process_resident_memory_bytes: { type: 'gauge', about: 'Memory that the process holds.' },
  nodejs_eventloop_lag_seconds: { type: 'gauge', about: 'Maximum event loop lag since the last scrape.' },
} as const satisfies Readonly<Record<string, MetricRow>>;

export type MetricName = keyof typeof metricTable;
