columns: [age, outcome]
epsilonMax: 3
approval: required
