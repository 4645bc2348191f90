package nemesis

// Containers is a value of Kind.Needs: the targets run in containers.
//
// Deprecated: Return [Unsuitable] from Inject if a target has no [Container].
const Containers = "containers"
