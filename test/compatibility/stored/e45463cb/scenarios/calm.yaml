name: calm
draws: 4
flower: { project: ../means, config: { api-token: throwaway-token-5678 } }
nodes: { supernode: 2 }
