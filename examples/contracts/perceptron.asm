; weights inputs labels step -> weights
; The contract of a job: one step of the perceptron rule for several classes.
; The state is the weights, features x classes in i16. A batch is the inputs, samples x features, and a column of labels.
  pop                 ; this rule does not use the number of the step
  store labels
  store inputs
  store weights
  load weights
  dim 1
  iota
  store classes
  load weights
  load inputs
  load labels
  load classes
  eq                  ; one-hot labels
  load inputs
  load weights
  matmul nn
  argmax rows
  load classes
  eq                  ; one-hot predictions
  sub
  matmul tn           ; adds each mistaken sample to its class, and takes it from the predicted one
  add
  push 0
  rescale i16         ; the state keeps its type, and so its size
